import { ApiError } from '../../../src/client/errors.ts';
import { Random } from '../random.ts';
import { followWarnings, recover } from './operator.ts';
import { HISTORY_MS, Service } from './service.ts';
import { type ReleaseMode, Site, type SiteKind, type Vm } from './site.ts';

const MODES: readonly ReleaseMode[] = ['stop', 'destroy', 'never'];
const HOSTS = [['hv1', 'hv2', 'hv3'], ['hv1']];
/** `lowest` reuses an address at once, so it finds the most. */
const NETWORKS = [
  { strategy: 'lowest' },
  { strategy: 'lowest' },
  { strategy: 'lowest', cooldown_seconds: 20 },
  { strategy: 'round-robin' },
  { strategy: 'round-robin', sticky_seconds: 3600 },
];
/** Each round has some ordinary steps, and then an accident. */
const ROUNDS = 3;
const STEPS = 9;
const MAX_VMS = 6;

/** The steps of one seed. Any six consecutive seeds cover each release mode with one host and with three. */
export class Run {
  readonly site: Site;
  readonly #service: Service;
  readonly #random: Random;
  readonly #hosts: readonly string[];
  readonly #count: (name: string) => void;
  #backup = [];

  constructor(seed: number, count: (name: string) => void, kind: SiteKind) {
    this.#random = new Random(seed);
    this.#hosts = HOSTS[seed % HOSTS.length];
    this.#count = count;

    const network = this.#random.pick(NETWORKS);
    this.#service = new Service({ cidr: '10.0.1.0/26', ...network });
    this.site = new Site(this.#service, MODES[seed % MODES.length], count, kind);
    this.site.steps.push(`IPPOOL_RELEASE=${this.site.mode} ${JSON.stringify(network)}`);
  }

  async run(): Promise<void> {
    await this.#service.open();
    try {
      for (let round = 0; round < ROUNDS; round++) await this.#round();
    } finally {
      this.#service.close();
      this.site.close();
    }
  }

  async #round(): Promise<void> {
    const backupStep = this.#random.below(STEPS);
    for (let step = 0; step < STEPS; step++) {
      if (step === backupStep) this.#backUp();
      await this.#step();
      await followWarnings(this.site, this.#count);
    }

    await this.#accident();
    // The operator may start a VM before reading the warnings.
    if (this.#random.below(2) === 0) await this.#startVm();
    await followWarnings(this.site, this.#count);
  }

  #backUp(): void {
    this.site.steps.push('backup');
    this.#backup = [...this.#service.events];
  }

  async #step(): Promise<void> {
    const { site } = this;
    const draw = this.#random.below(20);
    if (draw < 8 || site.running.length === 0) return this.#startVm();

    const vm = this.#random.pick(site.running);
    const target = this.#random.pick(this.#hosts);
    if (draw < 11) return site.stop(vm);
    if (draw < 12) return this.#crash(vm);
    if (draw < 13) return site.reboot(target);
    if (draw < 16 && target !== vm.host) return site.migrate(vm, target);
    if (draw < 16) return site.stop(vm);

    const doomed = this.#random.pick([...site.running, ...site.stopped]);
    if (draw < 18) await site.destroy(doomed);
    if (draw >= 18 || site.mode === 'never') await this.#releaseByHand(doomed);
  }

  /** Starts a new VM or a stopped one, which sometimes moves to another host. */
  #startVm(): Promise<void> {
    const { site } = this;
    const host = this.#random.pick(this.#hosts);
    const hasRoom = site.running.length + site.stopped.length < MAX_VMS;
    if (site.stopped.length === 0 || (hasRoom && this.#random.below(2) === 0)) return site.start(site.create(host));

    const vm = this.#random.pick(site.stopped);
    return site.start(vm, this.#random.below(3) === 0 ? host : vm.host);
  }

  #crash(vm: Vm): void {
    this.site.steps.push(`${vm.id} crashes`);
    vm.state = 'stopped';
    vm.hasCrashed = true;
  }

  async #releaseByHand(vm: Vm): Promise<void> {
    this.site.steps.push(`${vm.id} is gone: ippool release --vm ${vm.id}`);
    vm.state = 'gone';
    this.#service.pass(1000);
    await this.#service.client.ip.release(vm.id).catch((error) => {
      if (!(error instanceof ApiError) || error.code !== 'allocation_not_found') throw error;
    });
  }

  async #accident(): Promise<void> {
    const { site } = this;
    const accident = this.#random.pick(['restore', 'restore', 'loss', 'expired history']);
    site.steps.push(accident);
    site.isHealthy = false;

    if (accident === 'expired history') {
      this.#service.pass(HISTORY_MS);
      return this.#startVm();
    }
    await this.#service.restartWith(accident === 'loss' ? [] : this.#backup, { isRestore: accident === 'restore' });
    const first = this.#random.below(this.#hosts.length);
    await recover(site, [...this.#hosts.slice(first), ...this.#hosts.slice(0, first)]);
  }
}
