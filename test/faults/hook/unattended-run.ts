// A loss or a restore in a nearly full network, after which starts and timers come in any order, and no operator does anything.
import assert from 'node:assert/strict';
import { Random } from '../random.ts';
import { Service } from './service.ts';
import { type ReleaseMode, Site, type Vm } from './site.ts';

export const HOSTS = ['hv1', 'hv2', 'hv3'];
const MODES: readonly ReleaseMode[] = ['stop', 'destroy'];
const NETWORKS = [
  { strategy: 'lowest' },
  { strategy: 'round-robin' },
  { strategy: 'round-robin', sticky_seconds: 3600 },
];
/** The network has 13 addresses, so luck rarely finds a free one. */
const CIDR = '10.0.1.0/28';
const MAX_VMS = 11;
const STEPS_BEFORE = 8;
const STEPS_AFTER = 4;

/** The hook itself refuses a VM whose recorded address is saved for another. */
const WAITING = /gives out no new address until it has heard from|must not start/;
/** A restore brings back VMs that have been deleted since, and those can fill the network. */
const FULL = /No available IPs|must not start/;

/** The steps of one seed. Any four consecutive seeds cover both release modes with a loss and with a restore. */
export class UnattendedRun {
  readonly site: Site;
  readonly #service: Service;
  readonly #random: Random;
  readonly #isLoss: boolean;
  readonly #waitFor: readonly string[];
  readonly #count: (name: string) => void;
  /** The hosts whose timer has not run since the accident. */
  readonly #silent = new Set<string>();
  /** With IPPOOL_RELEASE=stop: the VMs that the backup records, by their address. */
  #inBackup = new Map<string, Vm>();

  /** @param waitFor the hosts that `--wait-for` names */
  constructor(seed: number, waitFor: readonly string[], count: (name: string) => void) {
    this.#random = new Random(seed);
    this.#isLoss = seed % 4 < 2;
    this.#waitFor = waitFor;
    this.#count = count;

    const network = this.#random.pick(NETWORKS);
    this.#service = new Service({ cidr: CIDR, ...network });
    this.site = new Site(this.#service, MODES[seed % MODES.length], count);
    this.site.steps.push(`IPPOOL_RELEASE=${this.site.mode} ${JSON.stringify(network)}`);
  }

  async run(): Promise<void> {
    await this.#service.open();
    try {
      const backup = await this.#fill();
      await this.#accident(backup);
      await this.#recover();
    } finally {
      this.#service.close();
      this.site.close();
    }
  }

  /** Fills the network, and changes some VMs. Returns a backup from any moment in between. */
  async #fill() {
    const { site } = this;
    const steps = MAX_VMS + STEPS_BEFORE;
    const backupStep = this.#random.below(steps);

    let backup = [];
    for (let step = 0; step < steps; step++) {
      if (step === backupStep && !this.#isLoss) {
        site.steps.push('backup');
        backup = [...this.#service.events];
        if (site.mode === 'stop') this.#inBackup = new Map(site.running.map((vm) => [vm.ip, vm]));
      }
      await (step < MAX_VMS ? this.#start(this.#newVm()) : this.#change());
    }
    return backup;
  }

  async #change(): Promise<void> {
    const { site } = this;
    const draw = this.#random.below(10);
    const vm = this.#random.pick([...site.running, ...site.stopped]);
    const host = this.#random.pick(HOSTS);

    if (site.running.length + site.stopped.length < MAX_VMS && draw < 7) return this.#start(this.#newVm());
    if (vm.state === 'stopped') return this.#start(vm);
    if (draw < 4) return site.stop(vm);
    if (draw < 7) return site.destroy(vm);
    return draw < 9 && host !== vm.host ? site.migrate(vm, host) : site.offer(host);
  }

  async #accident(backup): Promise<void> {
    this.site.steps.push(this.#isLoss ? 'loss' : 'restore');
    this.site.isHealthy = false;
    this.site.reused = this.site.running
      .map((guest) => ({ ip: guest.ip, recorded: this.#inBackup.get(guest.ip), guest }))
      .filter(({ recorded, guest }) => recorded !== undefined && recorded !== guest);
    for (const host of HOSTS) this.#silent.add(host);
    await this.#service.restartWith(backup, this.#waitFor);
  }

  async #recover(): Promise<void> {
    const { site } = this;
    site.refusal = this.#waitFor.length > 0 ? WAITING : FULL;
    while (this.#silent.size > 0) {
      if (this.#random.below(3) > 0) {
        await this.#startOrStop();
        continue;
      }
      const host = this.#random.pick([...this.#silent]);
      await site.offer(host);
      this.#silent.delete(host);
    }

    site.refusal = FULL;
    for (let step = 0; step < STEPS_AFTER; step++) await this.#startOrStop();
  }

  #startOrStop(): Promise<void> {
    const { site } = this;
    const draw = this.#random.below(5);
    const known = site.stopped.filter(({ ip }) => ip !== undefined);
    if (draw === 0 && site.running.length > 0) return site.stop(this.#random.pick(site.running));
    return this.#start(draw < 3 && known.length > 0 ? this.#random.pick(known) : this.#newVm());
  }

  #newVm(): Vm {
    return this.site.create(this.#random.pick(HOSTS));
  }

  async #start(vm: Vm): Promise<void> {
    const { site } = this;
    const former = vm.ip;
    await site.start(vm);

    const hasStarted = vm.state === 'running';
    if (!site.isHealthy) {
      const when = this.#silent.size > 0 ? 'during' : 'after';
      this.#count(`${former ? 'known' : 'new'} VM ${hasStarted ? 'starts' : 'is refused'} ${when} the wait`);
    }

    if (hasStarted) this.#checkAddress(vm);
    else assert.ok(site.mode === 'stop' || !former || site.warnedOf.has(former), `${vm.id} was refused needlessly`);
  }

  /** Unlike the site's own check, this one protects stopped guests too, and a warning alone is no excuse. */
  #checkAddress(vm: Vm): void {
    const { mode, running, stopped, reused, warnedOf } = this.site;
    const guests = mode === 'stop' ? running : [...running, ...stopped];
    const other = guests.find((each) => each !== vm && each.ip === vm.ip);
    if (!other) return;

    // Exception: if the recorded owner of a conflict releases the address, it is free until the guest's host offers it again.
    const isFreedInConflict = warnedOf.has(vm.ip) && reused.some(({ ip, guest }) => ip === vm.ip && guest === other);
    const isFromBackup = this.site.wasReused(vm.ip, vm, other);
    assert.ok(isFreedInConflict || isFromBackup, `${vm.id} shares ${vm.ip} with ${other.id}`);
    this.#count(isFromBackup ? 'exception: address in the backup' : 'exception: freed in a conflict');
  }
}
