// A loss in a nearly full network, after which the hosts call in any order. There is no timer, and the operator only follows a new URL's message.
import assert from 'node:assert/strict';
import { Random } from '../random.ts';
import { Knowledge } from './knowledge.ts';
import { Service } from './service.ts';
import { type ReleaseMode, Site, type SiteKind, type Vm } from './site.ts';

export const LOSSES = [
  'restore',
  'lost volume',
  'old copy',
  'restore under a new URL',
  'old copy that is written to',
] as const;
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
/** hv4 arrives late, so it is often newer than the backup. */
const ARRIVAL_STEP = 9;

const WAITING = /gives out no new address until it has heard from/;
/** A restore brings back VMs that have been deleted since, and those can fill the network. */
const FULL = /No available IPs|must not start/;

/** The steps of one seed. Any ten consecutive seeds cover both release modes with each kind of loss. */
export class UnattendedRun {
  readonly site: Site;
  readonly #service: Service;
  readonly #random: Random;
  readonly #loss: (typeof LOSSES)[number];
  readonly #count: (name: string) => void;
  readonly #knowledge = new Knowledge();
  readonly #hosts = ['hv1', 'hv2', 'hv3'];
  /** The hosts that have not been heard since the loss. */
  readonly #silent = new Set<string>();
  /** The hosts whose responses are still in the folder of the former URL. */
  readonly #unmoved = new Set<string>();
  /** The addresses that two guests share with an excuse. What happens to them later is not checked. */
  readonly #excused = new Set<string>();
  /** Only one release fails, because its address stays in use until its host calls again. */
  #hasMarker = false;

  constructor(seed: number, count: (name: string) => void, kind: SiteKind = {}) {
    this.#random = new Random(seed);
    this.#loss = LOSSES[seed % LOSSES.length];
    this.#count = count;

    const mode = MODES[seed % MODES.length];
    const network = this.#random.pick(NETWORKS);
    this.#service = new Service({ cidr: CIDR, ...network });
    this.site = new Site(this.#service, mode, count, kind);
    this.site.checksSharing = false;
    this.site.steps.push(`IPPOOL_RELEASE=${mode} ${JSON.stringify(network)}`);
  }

  async run(): Promise<void> {
    await this.#service.open();
    try {
      await this.#lose(await this.#fill());
      await this.#recover();
    } finally {
      this.#service.close();
      this.site.close();
    }
  }

  /** Fills the network, and changes some VMs. Returns a copy of the data from any moment in between. */
  async #fill() {
    const steps = MAX_VMS + STEPS_BEFORE;
    const copyStep = this.#random.below(steps);

    let copy;
    for (let step = 0; step < steps; step++) {
      if (step === ARRIVAL_STEP) this.#hosts.push('hv4');
      if (step === copyStep) {
        this.site.steps.push('backup');
        copy = { events: [...this.#service.events], moment: this.#knowledge.now };
      }
      await (step < MAX_VMS ? this.#start(this.#newVm()) : this.#change());
    }
    return copy;
  }

  async #change(): Promise<void> {
    const { site } = this;
    const draw = this.#random.below(12);
    const vm = this.#random.pick([...site.running, ...site.stopped]);
    const host = this.#random.pick(this.#hosts);

    if (site.running.length + site.stopped.length < MAX_VMS && draw < 7) return this.#start(this.#newVm());
    if (vm.state === 'stopped') return this.#start(vm);
    if (draw < 4) return site.stop(vm);
    if (draw < 7 && !this.#hasMarker) {
      this.#hasMarker = true;
      return site.endUnheard(vm, 'destroy');
    }
    if (draw < 7) return site.destroy(vm);
    if (draw < 9 && host !== vm.host && !site.hasTokens) return this.#migrate(vm, host);
    if (draw < 10) return site.reboot(host);
    if (draw < 11) return site.runStrayTimer(host);
    return this.#restart();
  }

  async #migrate(vm: Vm, host: string): Promise<void> {
    await this.site.migrate(vm, host);
    this.#knowledge.noteStart(host, false);
    this.#knowledge.giveNote(host);
  }

  #restart(): Promise<void> {
    this.site.steps.push('the server restarts');
    return this.#service.restartWith(this.#service.events);
  }

  async #lose({ events, moment }): Promise<void> {
    const loss = this.#loss;
    const isRestore = loss.startsWith('restore');
    this.site.steps.push(loss);
    this.site.isHealthy = false;
    this.site.refusal = new RegExp(`${WAITING.source}|${FULL.source}`);
    for (const host of this.#hosts) this.#silent.add(host);

    this.#knowledge.lose(loss === 'lost volume' ? undefined : moment, isRestore);
    await this.#service.restartWith(loss === 'lost volume' ? [] : events, { isRestore });
    if (loss === 'old copy that is written to') await this.#writeAndRestart();
    if (loss !== 'restore under a new URL') return;

    await this.#service.takeNewUrl();
    for (const host of this.#hosts) this.#unmoved.add(host);
  }

  /** Gives out more addresses than were lost, so that only the end of the copy's last run shows the loss. */
  async #writeAndRestart(): Promise<void> {
    const { client } = this.#service;
    await client.networks.add({ name: 'other', cidr: '10.0.2.0/24' });
    const requests = Array.from({ length: 40 }, (_, at) => ({ network: 'other', vm_id: `other${at}` }));
    await client.allocations.bulk({ requests });
    for (const { vm_id } of requests) await client.ip.release(vm_id, { network: 'other' });
    await this.#restart();
  }

  async #recover(): Promise<void> {
    while (this.#silent.size > 0) {
      const draw = this.#random.below(12);
      const host = this.#random.pick([...this.#silent]);
      if (draw < 8) await this.#startOrStop();
      else if (draw < 10) await this.#offer(host);
      else if (draw < 11) await this.site.runStrayTimer(host);
      else await this.#restartAfterLoss();
    }

    assert.deepEqual(await this.#service.awaited(), [], 'the wait outlasts the calls of all hosts');
    this.site.refusal = FULL;
    if (this.#random.below(2) === 0) await this.#restart();
    for (let step = 0; step < STEPS_AFTER; step++) await this.#startOrStop();
  }

  /** Until a note has proven the loss, only the server's memory knows who has called. Such a host must call again after a restart. */
  async #restartAfterLoss(): Promise<void> {
    await this.#restart();
    if (!this.#knowledge.isNoticed) for (const host of this.#hosts) this.#silent.add(host);
  }

  #startOrStop(): Promise<void> {
    const { site } = this;
    const draw = this.#random.below(5);
    const moved = site.running.find((vm) => vm.formerHost && !this.#knowledge.excuseFor(vm.host));
    if (draw === 1 && moved && this.#loss !== 'restore under a new URL') {
      const host = moved.formerHost;
      delete moved.formerHost;
      return site.destroyCopy(moved, host);
    }

    const known = site.stopped.filter(({ ip }) => ip !== undefined);
    if (draw === 0 && site.running.length > 0) return site.stop(this.#random.pick(site.running));
    return this.#start(draw < 3 && known.length > 0 ? this.#random.pick(known) : this.#newVm());
  }

  #newVm(): Vm {
    return this.site.create(this.#random.pick(this.#hosts));
  }

  async #offer(host: string): Promise<void> {
    this.#showNote(host);
    await this.site.offer(host);
    if (this.#followNewUrl(host)) return this.#offer(host);

    // Exception: under a new URL, a host without responses has nothing to take over, so its offer looks like that of a stray timer.
    const hasNoGuests = this.site.running.every((vm) => vm.host !== host);
    const needsStart = this.site.warnings.get(host)?.some((line) => line.endsWith('or start a VM'));
    if (needsStart && hasNoGuests && this.#loss === 'restore under a new URL') this.#count('an offer needs a start');
    else this.#silent.delete(host);
  }

  async #start(vm: Vm): Promise<void> {
    const { site } = this;
    const { host, ip: former } = vm;
    const wasUnmoved = this.#unmoved.has(host);
    this.#showNote(host);
    await site.start(vm);

    const hasStarted = vm.state === 'running';
    const isKnown = former !== undefined && site.mode !== 'stop';
    if (hasStarted) {
      this.#knowledge.noteStart(host, !isKnown);
      this.#knowledge.giveNote(host);
      this.#checkAddress(vm);
    }
    if (site.isHealthy) return;

    const when = this.#silent.size > 0 ? 'during' : 'after';
    this.#count(`${isKnown ? 'known' : 'new'} VM ${hasStarted ? 'starts' : 'is refused'} ${when} the wait`);
    if (isKnown && !wasUnmoved && !this.#mayHaveLost(former)) {
      assert.ok(hasStarted && vm.ip === former, `${vm.id} has not started with ${former}`);
    }

    if (!this.#followNewUrl(host)) this.#silent.delete(host);
  }

  /** A host's own token cannot end the outdated record of another host's VM, so an operator must follow the warning. */
  #mayHaveLost(ip: string): boolean {
    return this.#excused.has(ip) || (this.site.hasTokens && this.site.warnedOf.has(ip));
  }

  #showNote(host: string): void {
    if (this.#unmoved.has(host)) return;
    const wasNoticed = this.#knowledge.isNoticed;
    const isTooOld = this.#knowledge.showNote(host);
    if (!wasNoticed && isTooOld !== undefined) this.#count(isTooOld ? 'a note is too old' : 'a note proves the loss');
  }

  /** Runs the command with which the last call has advised to take over the former URL's responses. Returns whether there was one. */
  #followNewUrl(host: string): boolean {
    return this.#unmoved.delete(host) && this.site.takeOverResponses(host);
  }

  /** This check protects stopped guests too, and a warning is no excuse. */
  #checkAddress(vm: Vm): void {
    const { mode, running, stopped } = this.site;
    const guests = mode === 'stop' ? running : [...running, ...stopped];
    const other = guests.find((each) => each !== vm && each.ip === vm.ip);
    if (!other || this.#excused.has(vm.ip)) return;

    const excuse = other.host === vm.host ? undefined : this.#knowledge.excuseFor(other.host);
    assert.ok(excuse, `${vm.id} shares ${vm.ip} with ${other.id}`);
    this.#excused.add(vm.ip);
    this.#count(`shared, because ${excuse}`);
  }
}
