/*
 * A site whose hosts have no agent: scripts start the VMs, keep each response in a file, and send a complete list from a timer. The site
 * knows which address each VM really has, and checks.ts compares every response with that. One seed determines the whole run.
 *
 * A run has two hours of work and faults. Then the faults end, an operator follows the advice of the responses, and in the end the pool
 * must have exactly the addresses of the running VMs.
 */
import assert from 'node:assert/strict';
import { Random } from '../random.ts';
import { Checks } from './checks.ts';
import { NETWORK, OPERATOR, Service } from './service.ts';

const MINUTE = 60_000;
const WORK = 120;
const CALM = 110;
const LEASE_SECONDS = 900;
const FAULTS = ['slow timers', 'cut lists', 'copied timer', 'restarts', 'restores', 'lost folder'] as const;
/** The refusals that a script can meet on any site. */
const USUAL = ['pool_exhausted', 'host_mismatch', 'allocation_not_found', 'address_mismatch', 'address_taken'];

export interface Vm {
  readonly id: string;
  readonly hostname: string;
  host: Host;
  /** The saved response, which has the address that the guest uses. */
  entry;
  isRunning: boolean;
  hasMovedSilently: boolean;
}

export interface Host {
  readonly name: string;
  /** The name that its timer sends, which differs if the timer was copied from another host. */
  timerName: string;
  sends: 'entries' | 'ids' | 'names';
  period: number;
  pausedUntil: number;
  cutsLeft: number;
  /** The VMs that have a file here. That of a VM that has ended is stale. */
  readonly files: Set<Vm>;
}

/** A list on its way. */
export interface SentList {
  readonly sender: Host;
  readonly host: string;
  readonly live: readonly unknown[];
  readonly arrives: number;
}

export class Site {
  readonly faults: ReadonlySet<(typeof FAULTS)[number]>;
  readonly service: Service;
  readonly vms: Vm[] = [];
  readonly steps: string[] = [];
  readonly checks: Checks;
  now = Date.UTC(2030, 0);
  readonly #random: Random;
  readonly #hosts: Host[];
  readonly hasTokens: boolean;
  #minute = 0;
  #underWay: SentList[] = [];
  #backup = [];

  constructor(seed: number, counts: Map<string, number>) {
    const random = (this.#random = new Random(seed));
    this.faults = new Set(seed % 4 === 0 ? [] : FAULTS.filter(() => this.#chance(0.4)));
    this.hasTokens = this.#chance(0.3);
    this.#hosts = ['hv1', 'hv2', 'hv3'].map((name) => ({
      name,
      timerName: name,
      sends: random.pick(['entries', 'entries', 'entries', 'ids', 'names'] as const),
      period: random.pick(this.faults.has('slow timers') ? [1, 15, 15, 40] : [1, 2, 4]),
      pausedUntil: 0,
      cutsLeft: 0,
      files: new Set(),
    }));
    if (this.faults.has('copied timer')) this.#hosts[2].timerName = 'hv1';
    const network = {
      cidr: random.pick(['10.0.0.0/28', '10.0.0.0/28', '10.0.0.0/26']),
      strategy: random.pick(['lowest', 'round-robin']),
      sticky_seconds: random.pick([0, 3600]),
      cooldown_seconds: random.pick([0, 0, 90]),
    };
    this.service = new Service(() => this.now, random, network);
    this.checks = new Checks(this, counts);
    this.#note(JSON.stringify({ faults: [...this.faults], tokens: this.hasTokens, network, hosts: this.#hosts }));
  }

  async run(): Promise<void> {
    await this.service.start();
    for (; this.#minute < WORK + CALM; this.#minute++) {
      if (this.#minute === WORK) this.#calmDown();
      this.now += MINUTE;
      await this.#tendLeases();
      if (this.#minute < WORK) for (let left = this.#random.below(3); left > 0; left--) await this.#work();
      if (this.#minute < WORK) await this.#fail();
      await this.#runTimers();
    }
    await this.checks.atEnd();
  }

  async #work(): Promise<void> {
    const random = this.#random;
    // Some steps share a millisecond.
    this.now += random.pick([0, 0, 1, 40]);
    const running = this.vms.filter(({ isRunning }) => isRunning);
    const step = random.pick(['start', 'start', 'start', 'delete', 'delete', 'crash', 'migrate', 'move silently']);
    if (step === 'start' || running.length === 0) return this.#start(random.pick(this.#hosts));
    const vm = random.pick(running);
    this.#note(`${step} ${vm.id}`);
    if (step === 'delete' || step === 'crash') {
      vm.isRunning = false;
      const release = { network: NETWORK, owner: { vm_id: vm.id, nic: '' } };
      if (step === 'delete') await usual(this.service.cases.allocations.release(this.#scopeOf(vm.host), release));
      if (step === 'crash' || this.#chance(0.7)) vm.host.files.delete(vm);
      return;
    }
    const from = vm.host;
    const to = random.pick(this.#hosts.filter((host) => host !== vm.host));
    // A call for a VM that the pool has lost would return another address than the guest has.
    const isKnown = this.service.allocations.some(({ vm_id, ip }) => vm_id === vm.id && ip === vm.entry.ip);
    const report = (by: Host, migrating: boolean) =>
      usual(this.service.allocate(this.#scopeOf(by), { vm_id: vm.id, host: to.name, migrating }));
    const isReported = step === 'migrate' && isKnown && (await report(from, true)) && (await report(to, false));
    vm.hasMovedSilently ||= !isReported;
    from.files.delete(vm);
    to.files.add(vm);
    vm.host = to;
    this.#note(`  to ${to.name}${isReported ? '' : ', without a call'}`);
  }

  /** Starts a new VM, which may reuse the ID of one that has ended on this host, or starts a VM again. */
  async #start(host: Host, again?: Vm): Promise<void> {
    const isFree = (id: string) => !this.vms.some((vm) => vm.id === id && vm.isRunning);
    const ended = this.vms.filter((vm) => vm.host === host && !vm.hasMovedSilently && isFree(vm.id));
    const earlier = again ?? (ended.length > 0 && this.#chance(0.2) ? this.#random.pick(ended) : undefined);
    const { id = `id-${this.vms.length}`, hostname = `web${this.vms.length}` } = earlier ?? {};
    for (const vm of host.files) if (vm.id === id) host.files.delete(vm);
    const scope = this.#scopeOf(host);
    const body = { vm_id: id, hostname, host: host.name };
    const entry = await usual(
      this.#chance(0.25)
        ? this.service.lease(scope, body, LEASE_SECONDS)
        : this.service.allocate(scope, { ...body, mac: 'auto', take_over: false }),
    );
    this.#note(`start ${id} on ${host.name}: ${entry?.ip ?? 'refused'} ${entry?.expires_at ?? ''}`);
    if (!entry) return;
    // A script that does not ask for a lease would not renew the one that an earlier VM has left.
    const lease = this.service.allocations.find(({ vm_id }) => vm_id === id).expires_at;
    const saved =
      lease === undefined || entry.expires_at ? entry : await this.service.lease(scope, body, LEASE_SECONDS);
    const vm = { id, hostname, host, entry: saved, isRunning: true, hasMovedSilently: false };
    this.vms.push(vm);
    host.files.add(vm);
  }

  /** A guest ends with its lease, and leaves its file. Most are renewed in time. */
  async #tendLeases(): Promise<void> {
    for (const vm of this.vms.filter(({ isRunning, entry }) => isRunning && entry.expires_at)) {
      const left = Date.parse(vm.entry.expires_at) - this.now;
      if (left <= MINUTE) {
        this.#note(`the lease of ${vm.id} ends`);
        vm.isRunning = false;
        if (this.#minute >= WORK) vm.host.files.delete(vm);
      } else if (left < 8 * MINUTE && this.#chance(0.25)) {
        const body = { vm_id: vm.id, hostname: vm.hostname, host: vm.host.name };
        const renewed = await usual(this.service.lease(this.#scopeOf(vm.host), body, LEASE_SECONDS, vm.entry.ip));
        if (renewed) vm.entry = renewed;
        this.#note(`renew ${vm.id}: ${renewed?.expires_at ?? 'refused'}`);
      }
    }
    await this.service.cases.networks.sweep(OPERATOR);
  }

  async #fail(): Promise<void> {
    const happens = (fault: (typeof FAULTS)[number], chance: number) => this.faults.has(fault) && this.#chance(chance);
    const host = this.#random.pick(this.#hosts);
    if (happens('cut lists', 0.03)) host.cutsLeft = Math.ceil(12 / host.period) + 1;
    if (happens('copied timer', 0.05)) this.#hosts[0].pausedUntil = this.#minute + 25;
    if (this.#chance(0.04)) this.#backup = [...this.service.events];
    if (this.#chance(0.05)) for (const vm of host.files) if (!vm.isRunning) host.files.delete(vm);
    const restart = async (how: string, events = this.service.events) => {
      this.#note(how);
      await this.service.start(events);
      this.checks.forget();
    };
    if (happens('restarts', 0.02)) await restart('restart');
    if (happens('restores', 0.02)) await restart('restore', this.#backup);
    if (happens('lost folder', 0.015)) await restart('lose the folder', []);
  }

  async #runTimers(): Promise<void> {
    const isCalm = this.#minute >= WORK;
    for (const sender of this.#hosts) {
      if (this.#minute % sender.period !== 0 || this.#minute < sender.pausedUntil) continue;
      const files = [...sender.files].filter(() => sender.cutsLeft === 0 || this.#chance(0.3));
      sender.cutsLeft = Math.max(0, sender.cutsLeft - 1);
      // A list of names has a VM whose name is its ID.
      const wordOf = (vm: Vm, index: number) => (sender.sends === 'ids' || index === 0 ? vm.id : vm.hostname);
      const live = files.map((vm, index) => (sender.sends === 'entries' ? vm.entry : wordOf(vm, index)));
      const arrives = this.#minute + (!isCalm && this.#chance(0.15) ? 1 + this.#random.below(2) : 0);
      // The order of the lists that arrive in one minute varies.
      this.#underWay.splice(this.#random.below(this.#underWay.length + 1), 0, {
        sender,
        host: sender.timerName,
        live,
        arrives,
      });
    }
    const due = this.#underWay.filter(({ arrives }) => arrives <= this.#minute);
    this.#underWay = this.#underWay.filter((list) => !due.includes(list));
    for (const list of due) {
      const words = list.live.map((entry) => (entry.ip ? `${entry.vm_id}=${entry.ip}` : entry));
      this.#note(`list of ${list.sender.name} as ${list.host}: ${words.join(' ')}`);
      const send = () => this.service.send(this.#scopeOf({ name: list.host }), list.host, list.live);
      const response = await this.checks.around(list, send);
      // The operator first gives the timers time to do their part.
      if (this.#minute >= WORK + 25) await this.#followAdvice(list.sender, response);
    }
  }

  /** The hosts now send their entries every few minutes, and have no stale files. */
  #calmDown(): void {
    for (const host of this.#hosts) {
      Object.assign(host, { timerName: host.name, sends: 'entries', period: 5, pausedUntil: 0, cutsLeft: 0 });
      for (const vm of host.files) if (!vm.isRunning) host.files.delete(vm);
    }
  }

  async #followAdvice(host: Host, { isRefused, conflicts, not_restored }): Promise<void> {
    const { allocations } = this.service.cases;
    const vmOf = (id: string) => [...host.files].find((vm) => vm.id === id);
    for (const { vm_id } of conflicts) {
      const vm = vmOf(vm_id);
      if (!vm) continue;
      this.#note(`the operator restarts ${vm_id}`);
      vm.isRunning = false;
      await this.#start(host, vm);
    }
    for (const { vm_id, code } of not_restored) {
      if (code === 'address_mismatch' || code === 'host_mismatch') {
        await usual(allocations.release(OPERATOR, { network: NETWORK, owner: { vm_id, nic: '' } }));
      }
    }
    const elsewhere = this.service.allocations.filter((each) => vmOf(each.vm_id) && each.host !== host.name);
    if (isRefused) assert.ok(elsewhere.length > 0, 'the true list of a host was refused, although no VM has moved');
    if (isRefused) for (const { vm_id } of elsewhere) await this.service.allocate(OPERATOR, { vm_id, host: host.name });
  }

  #scopeOf({ name }: Pick<Host, 'name'>) {
    return { actor: name, requestId: 'r', ...(this.hasTokens && { host: name, role: 'allocator' }) };
  }

  #chance(share: number): boolean {
    return this.#random.next() < share;
  }

  #note(text: string): void {
    this.steps.push(`${this.#minute}: ${text}`);
  }
}

/** Resolves with undefined after a usual refusal. */
function usual<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error) => {
    if (!USUAL.includes(error.code)) throw error;
    return undefined;
  });
}
