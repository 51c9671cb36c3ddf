/*
 * A site whose hosts have no agent: scripts start the VMs, keep each response in a file, and send a complete list from a timer. The site
 * knows which address each guest really has, and checks.ts compares the service with that. One seed determines the whole run.
 *
 * A run has work and accidents. Now and then, every host sends two true lists, after which the outcomes must hold. In the end, an operator
 * follows the advice of the responses, and the pool must agree with the guests.
 */
import { Random } from '../random.ts';
import { Checks, problemsIn } from './checks.ts';
import { LAB, LAN, OPERATOR, Service } from './service.ts';

const MINUTE = 60_000;
const WORK_MINUTES = 90;
const CALM_ROUNDS = 8;
const LEASE_SECONDS = 900;
const FLOATING_IP = '10.0.0.14';
const FAULTS = [
  'slow timers',
  'late lists',
  'cut lists',
  'copied timer',
  'wrong clocks',
  'restarts',
  'restores',
  'lost folder',
  'wrong releases',
  'missed renewals',
  'silent moves',
  'wrong takeovers',
  'wrong lists',
] as const;
type Fault = (typeof FAULTS)[number];
/** The refusals that a script can meet on any site. */
const USUAL = [
  'agents_pending',
  'mac_taken',
  'pool_exhausted',
  'host_mismatch',
  'allocation_not_found',
  'address_mismatch',
  'address_taken',
];

/** A VM on one host. During a migration, and after a wrong takeover, two guests have one ID. */
export interface Guest {
  readonly id: string;
  readonly network: string;
  readonly host: Host;
  /** The saved response, which has the address that the guest uses. */
  entry;
  /** The saved response for the floating address, which may have moved on since. */
  floating?;
  isRunning: boolean;
  /** The event by which somebody has released its address. */
  release?;
}

export interface Host {
  readonly name: string;
  readonly network: string;
  /** The network that its lists name, if any. */
  readonly listsOnly: string | undefined;
  /** If not 0, the host dates its files by its own clock, which is ahead by this many milliseconds. */
  readonly clockError: number;
  /** The name that its timer sends, which differs if the timer was copied from another host. */
  timerName: string;
  readonly sends: 'running' | 'entries' | 'ids' | 'names';
  readonly period: number;
  pausedUntil: number;
  cutsLeft: number;
  /** The guests that have a file here, by ID. */
  readonly files: Map<string, Guest>;
}

export interface SentList {
  readonly sender: Host;
  readonly host: string;
  readonly guests: readonly Guest[];
  readonly live: readonly unknown[];
  readonly isOffer?: boolean;
  readonly isOvertaken?: boolean;
}

export class Site {
  readonly faults: ReadonlySet<Fault>;
  readonly service: Service;
  readonly hosts: Host[];
  readonly steps: string[] = [];
  now = Date.UTC(2030, 0);
  floatingOn: Guest | undefined;
  readonly #checks: Checks;
  readonly #random: Random;
  readonly #hasTokens: boolean;
  /** On half of the healthy sites, a network moves to another VRF, which outdates its saved responses. */
  readonly #movesLan: boolean;
  /** The number of IDs that each network has used. The two networks use the same ones. */
  readonly #ids = { [LAN]: 0, [LAB]: 0 };
  #migration: { source: Guest; target: Guest } | undefined;
  #macs = 0;
  #minute = 0;
  #late: SentList[] = [];
  #backup = [];

  constructor(seed: number, counts: Map<string, number>) {
    const random = (this.#random = new Random(seed));
    this.faults = new Set(seed % 4 === 0 ? [] : FAULTS.filter(() => this.#chance(0.35)));
    this.#movesLan = seed % 8 === 0;
    this.#hasTokens = this.#chance(0.3);

    const networks = this.#chance(0.4) ? [LAN, LAN, LAN, LAB] : [LAN, LAN, LAN];
    const namesNetworks = networks.includes(LAB) && this.#chance(0.7);
    this.hosts = networks.map((network, index) => ({
      name: `hv${index + 1}`,
      timerName: `hv${index + 1}`,
      network,
      listsOnly: namesNetworks ? network : undefined,
      clockError: this.faults.has('wrong clocks') ? random.pick([0, -3000, -30, 30, 3000]) * MINUTE : 0,
      sends: random.pick(['running', 'running', 'running', 'entries', 'ids', 'names'] as const),
      period: random.pick(this.faults.has('slow timers') ? [1, 15, 15, 40] : [1, 2, 4]),
      pausedUntil: 0,
      cutsLeft: 0,
      files: new Map(),
    }));
    if (this.faults.has('copied timer')) this.hosts[2].timerName = 'hv1';

    const network = {
      cidr: random.pick(['10.0.0.0/28', '10.0.0.0/28', '10.0.0.0/26']),
      unique_mac: this.#chance(0.7),
      strategy: random.pick(['lowest', 'round-robin']),
      sticky_seconds: random.pick([0, 3600]),
      cooldown_seconds: random.pick([0, 0, 90]),
    };
    this.service = new Service(() => this.now, random, network);
    this.#checks = new Checks(this, counts);
    this.#note(JSON.stringify({ faults: [...this.faults], tokens: this.#hasTokens, network, hosts: this.hosts }));
  }

  get running(): Guest[] {
    return this.hosts.flatMap(({ files }) => [...files.values()].filter(({ isRunning }) => isRunning));
  }

  async run(): Promise<void> {
    await this.service.start();
    for (; this.#minute < WORK_MINUTES; this.#minute++) {
      this.now += MINUTE;
      if (this.#movesLan && this.#minute === WORK_MINUTES / 2) {
        this.#note('lan moves to another VRF');
        await this.service.moveLan();
      }
      await this.#tendLeases();
      if (this.#chance(0.3)) await this.#endMigration();
      for (let left = this.#random.below(3); left > 0; left--) await this.#work();
      const isHurt = await this.#fail();
      if (this.#chance(isHurt ? 0.3 : 0.03)) await this.#sendTwoRounds();
      await this.#runTimers();
    }

    await this.#endMigration();
    // Nobody renews a lease from now on.
    for (const guest of this.running) if (guest.entry.expires_at) remove(guest);
    for (let round = 0; round < CALM_ROUNDS; round++) {
      for (const [host, response] of await this.#sendTwoRounds()) await this.#followAdvice(host, response);
      for (const host of this.hosts) removeStaleFiles(host);
      this.now += 11 * MINUTE;
    }
    await this.#sendTwoRounds();
    await this.#checks.atEnd();
  }

  async #work(): Promise<void> {
    const random = this.#random;
    // Some steps share a millisecond.
    this.now += random.pick([0, 0, 1, 40]);
    const guests = this.running.filter(({ id }) => id !== this.#migration?.source.id);
    if (guests.length === 0 || this.#chance(0.35)) {
      const host = random.pick(this.hosts);
      if (this.#chance(0.15)) return this.#startFormer(host);
      return this.#start(host, this.#newId(host), this.#chance(0.5) ? this.#newMac() : 'auto');
    }

    const guest = random.pick(guests);
    const step = random.pick(['delete', 'delete', 'crash', 'stop', 'rebuild', 'rename', 'migrate', 'migrate', 'float']);
    this.#note(`${step} ${guest.id} on ${guest.host.name}`);
    if (step === 'migrate') return this.#beginMigration(guest);
    if (step === 'float') return this.#float(guest);

    guest.isRunning = false;
    if (step === 'stop') return;
    if (step !== 'delete' || this.#chance(0.7)) guest.host.files.delete(guest.id);
    if (step !== 'crash') await this.#release(guest, this.#scopeOf(guest.host.name), guest.host.name);
    if (step === 'rebuild') {
      await this.#start(random.pick([guest.host, this.#targetFor(guest) ?? guest.host]), guest.id);
    }
    // The VM is rebuilt under a new ID, and its NIC keeps the MAC.
    if (step === 'rename') await this.#start(guest.host, this.#newId(guest.host), guest.entry.mac);
  }

  /** Starts a VM under an ID that the pool has, but no host. Like the examples, it sends the list first, and heeds its conflicts. */
  async #startFormer(host: Host): Promise<void> {
    const former = this.service.allocations.find(
      (each) => each.host === host.name && this.hosts.every(({ files }) => !files.has(each.vm_id)),
    );
    if (!former) return;

    const { conflicts } = await this.#sendTrueList(host);
    if (conflicts.some(({ vm_id, owner }) => owner === former.vm_id && host.files.get(vm_id)?.isRunning)) return;
    await this.#start(host, former.vm_id);
    this.#checks.afterListAndStart(host.files.get(former.vm_id));
  }

  async #start(host: Host, id: string, mac = 'auto'): Promise<void> {
    if (this.#chance(0.15)) await this.#offer(host);

    const { service } = this;
    const { network } = host;
    const scope = this.#scopeOf(host.name);
    const body = { network, vm_id: id, hostname: hostnameOf({ id, network }), host: host.name };
    // A script that does not ask for a lease would not renew the one that an earlier VM has left.
    const hasLease = service.allocations.some((each) => each.vm_id === id && each.expires_at);
    const entry = await usual(
      hasLease || this.#chance(0.2)
        ? service.lease(scope, body, LEASE_SECONDS)
        : service.allocate(scope, { ...body, mac, take_over: false }),
    );
    this.#note(`start ${id} on ${host.name}: ${entry?.ip ?? 'refused'} ${entry?.expires_at ?? ''}`);
    if (entry) host.files.set(id, { id, network, host, entry, isRunning: true });
  }

  async #release(guest: Guest, scope, host?: string): Promise<void> {
    const { service } = this;
    const from = service.events.length;
    await usual(service.cases.vms.release(scope, { vmId: guest.id, vrf: service.vrfOf(guest.network), host }));
    guest.release ??= service.events
      .slice(from)
      .find(({ type, ip, reason }) => type === 'ip_released' && ip === guest.entry.ip && !reason);
  }

  async #float(guest: Guest): Promise<void> {
    if (guest.network !== LAN) return;
    const entry = await usual(this.service.float(guest.id, guest.host.name, FLOATING_IP));
    if (!entry) return;
    guest.floating = entry;
    this.floatingOn = guest;
  }

  /** Both hosts run the guest until the migration ends. */
  async #beginMigration(source: Guest): Promise<void> {
    const to = this.#targetFor(source);
    if (this.#migration || !to || source.floating || source.entry.expires_at || !this.#isRecorded(source)) return;
    const body = { vm_id: source.id, host: to.name, migrating: true };
    if (!(await usual(this.service.allocate(this.#scopeOf(source.host.name), body)))) return;
    this.#migration = { source, target: this.#copy(source, to) };
  }

  /** Deletes the old copy, or the new one if the migration fails. */
  async #endMigration(): Promise<void> {
    if (!this.#migration) return;
    const guest = this.#chance(0.8) ? this.#migration.source : this.#migration.target;
    this.#migration = undefined;
    this.#note(`the migration of ${guest.id} ends, and ${guest.host.name} deletes it`);
    remove(guest);
    await this.#release(guest, this.#scopeOf(guest.host.name), guest.host.name);
  }

  #copy(guest: Guest, host: Host): Guest {
    const copy = { ...guest, host, floating: undefined };
    host.files.set(guest.id, copy);
    this.#note(`  ${guest.id} now runs on ${host.name}`);
    return copy;
  }

  #targetFor({ id, network, host: own }: Guest): Host | undefined {
    const all = this.hosts.filter((host) => host !== own && host.network === network && !host.files.has(id));
    return all.length > 0 ? this.#random.pick(all) : undefined;
  }

  /** A call for a VM that the pool has lost would return another address than the guest has. */
  #isRecorded({ id, entry }: Guest): boolean {
    return this.service.allocations.some(({ vm_id, ip }) => vm_id === id && ip === entry.ip);
  }

  /** A guest usually ends with its lease, and leaves its file. Most are renewed in time. */
  async #tendLeases(): Promise<void> {
    for (const guest of this.running.filter(({ entry }) => entry.expires_at)) {
      const { id, network, host, entry } = guest;
      const left = Date.parse(entry.expires_at) - this.now;
      if (left <= MINUTE && !this.faults.has('missed renewals')) {
        this.#note(`the lease of ${id} ends`);
        guest.isRunning = false;
      } else if (left < 8 * MINUTE && this.#chance(0.2)) {
        const body = { network, vm_id: id, hostname: hostnameOf(guest), host: host.name };
        const renewed = await usual(this.service.lease(this.#scopeOf(host.name), body, LEASE_SECONDS, entry.ip));
        if (renewed) Object.assign(guest, { entry: renewed, release: undefined });
        this.#note(`renew ${id}: ${renewed?.expires_at ?? 'refused'}`);
      }
    }
    await this.service.cases.networks.sweep(OPERATOR);
  }

  /** Returns whether an accident has happened. */
  async #fail(): Promise<boolean> {
    const steps = this.steps.length;
    const host = this.#random.pick(this.hosts);
    if (this.#happens('cut lists', 0.03)) host.cutsLeft = Math.ceil(12 / host.period) + 1;
    if (this.#happens('copied timer', 0.05)) this.hosts[0].pausedUntil = this.#minute + 25;
    if (this.#happens('wrong lists', 0.03)) await this.#sendWrongList(host);
    if (this.#chance(0.06)) this.#backup = [...this.service.events];
    if (this.#chance(0.15)) removeStaleFiles(host);

    if (this.#happens('restarts', 0.02)) await this.#restart(this.service.events);
    if (this.#happens('restores', 0.03)) await this.#restart(this.#backup);
    if (this.#happens('lost folder', 0.02)) await this.#restart([]);

    const guests = this.running.filter(({ id }) => id !== this.#migration?.source.id);
    if (guests.length > 0) await this.#hurt(this.#random.pick(guests));
    return this.steps.length > steps;
  }

  async #restart(events): Promise<void> {
    await this.service.start(events);
    this.#checks.forget();

    // A start may come before any timer.
    if (this.#chance(0.5)) return;
    for (const host of this.#shuffledHosts()) await (this.#chance(0.7) ? this.#offer(host) : this.#startFormer(host));
  }

  async #hurt(guest: Guest): Promise<void> {
    const to = this.#targetFor(guest);
    if (this.#happens('wrong releases', 0.06)) {
      this.#note(`  of ${guest.id}`);
      await this.#release(guest, OPERATOR);
    } else if (to && this.#happens('silent moves', 0.08)) {
      this.#copy(guest, to);
      remove(guest);
    } else if (to && this.#isRecorded(guest) && this.#happens('wrong takeovers', 0.04)) {
      await this.service.allocate(OPERATOR, { vm_id: guest.id, host: to.name, take_over: true });
      this.#copy(guest, to);
    }
  }

  async #runTimers(): Promise<void> {
    for (const list of this.#late.splice(0)) {
      if (this.#chance(0.5)) await this.#send(list);
      else this.#late.push(list);
    }

    for (const sender of this.#shuffledHosts()) {
      if (this.#minute % sender.period !== 0 || this.#minute < sender.pausedUntil) continue;
      const guests = [...sender.files.values()].filter(() => sender.cutsLeft === 0 || this.#chance(0.3));
      sender.cutsLeft = Math.max(0, sender.cutsLeft - 1);
      const list = { sender, host: sender.timerName, guests, live: liveOf(guests, sender.sends) };

      const isOvertaken = this.#chance(0.05);
      if (isOvertaken) await this.#work();
      if (this.#happens('late lists', 0.15)) this.#late.push(list);
      else await this.#send({ ...list, isOvertaken });
    }
  }

  /** Every host sends two true lists. Returns the responses to the second. */
  async #sendTwoRounds(): Promise<Map<Host, object>> {
    this.#note('two rounds');
    const responses = new Map<Host, object>();
    const refused = new Set<string>();
    for (const sender of [...this.#shuffledHosts(), ...this.#shuffledHosts()]) {
      responses.set(sender, await this.#sendTrueList(sender));
      if (responses.get(sender).isRefused) refused.add(sender.name);
    }
    // The lists themselves must protect the guests, also where an operator has ended the wait.
    await this.service.cases.hostWait.resume(OPERATOR);
    await this.#checks.afterTwoRounds(responses, refused);
    return responses;
  }

  #sendTrueList(sender: Host) {
    const guests = [...sender.files.values()];
    return this.#send({ sender, host: sender.name, guests, live: liveOf(guests, 'running') });
  }

  #send(list: SentList) {
    const { sender, host, live } = list;
    const words = live.map((entry) => (entry.ip ? `${entry.vm_id}=${entry.ip}${entry.running ? '!' : ''}` : entry));
    this.#note(`list of ${sender.name} as ${host}: ${words.join(' ')}`);
    const claims = { allowsEmpty: true };
    return this.#checks.around(list, () =>
      this.service.send(this.#scopeOf(host), host, live, sender.listsOnly, claims),
    );
  }

  /** Sends a wrong list without a grace period, twice: an unmounted folder's, a rebuilt host's, or one host's without its name. */
  async #sendWrongList(sender: Host): Promise<void> {
    const ids = [...sender.files.keys()];
    const { live, ...claims } = this.#random.pick([
      { live: [] },
      { live: ids.slice(0, 1), allowsEmpty: true, sparesMost: true },
      { live: ids, isComplete: false, hosts: undefined },
    ]);
    this.#note(`  of ${sender.name}: ${live.join(' ')} ${JSON.stringify(claims)}`);

    const send = () => this.service.send(OPERATOR, sender.name, live, undefined, { ...claims, graceSeconds: 0 });
    await this.#checks.aroundWrongList(live, claims, () => send().then(send));
  }

  #offer(sender: Host) {
    const guests = [...sender.files.values()];
    const list = { sender, host: sender.name, guests, live: liveOf(guests, 'entries'), isOffer: true };
    this.#note(`offer of ${sender.name}`);
    return this.#checks.around(list, () => this.service.offer(this.#scopeOf(sender.name), sender.name, list.live));
  }

  /** Does what the texts of a response say. Where they leave a choice, the operator looks at the guests. */
  async #followAdvice(host: Host, response): Promise<void> {
    for (const { vm_id, ip, remedy, reason = remedy } of problemsIn(response)) {
      const guest = host.files.get(vm_id);
      const isOpen = (await this.service.alarms(vm_id)).some((alarm) => alarm.ip === ip);
      if (!guest?.isRunning || !isOpen) continue;
      this.#note(`the operator reads: ${reason}`);

      const [, released] = /ippool release ([\d.]+)/.exec(reason) ?? [];
      const isUsed = this.running.some((each) => each !== guest && each.entry.ip === released);
      if (released && !isUsed) {
        await usual(this.service.cases.allocations.releaseByIp(OPERATOR, { ip: released }));
      } else if (reason.includes('ippool vm move')) {
        await this.service.cases.vmEdits.edit(
          OPERATOR,
          { vmId: vm_id, vrf: this.service.vrfOf(guest.network), move: { host: host.name, force: true } },
          {},
        );
      } else if (/stop|another ID|another MAC|choose another/i.test(reason)) {
        remove(guest);
        await this.#start(host, this.#newId(host));
      }
    }
  }

  #newId({ network }: Host): string {
    return `id-${this.#ids[network]++}`;
  }

  #newMac(): string {
    return `52:54:00:00:00:${(this.#macs++).toString(16).padStart(2, '0')}`;
  }

  #shuffledHosts(): Host[] {
    const rest = [...this.hosts];
    return this.hosts.flatMap(() => rest.splice(this.#random.below(rest.length), 1));
  }

  #scopeOf(host: string) {
    return { actor: host, requestId: 'r', ...(this.#hasTokens && { host, role: 'allocator' }) };
  }

  #happens(fault: Fault, chance: number): boolean {
    const happens = this.faults.has(fault) && this.#chance(chance);
    if (happens) this.#note(fault);
    return happens;
  }

  #chance(share: number): boolean {
    return this.#random.next() < share;
  }

  #note(text: string): void {
    this.steps.push(`${this.#minute}: ${text}`);
  }
}

const hostnameOf = ({ id, network }) => `${network}-${id}`;

function liveOf(guests: readonly Guest[], style: Host['sends']): unknown[] {
  // A list of names has a VM whose name is its ID.
  if (style === 'names') return guests.map((guest, index) => (index === 0 ? guest.id : hostnameOf(guest)));
  if (style === 'ids') return guests.map(({ id }) => id);

  return guests.flatMap(({ entry, floating, host, isRunning }) =>
    (floating ? [entry, floating] : [entry]).map((saved) => ({
      ...saved,
      allocated_at: new Date(Date.parse(saved.allocated_at) + host.clockError).toISOString(),
      ...(style === 'running' && { running: isRunning }),
    })),
  );
}

function remove(guest: Guest): void {
  guest.isRunning = false;
  guest.host.files.delete(guest.id);
}

function removeStaleFiles({ files }: Host): void {
  for (const guest of files.values()) if (!guest.isRunning) remove(guest);
}

/** Resolves with undefined after a usual refusal. */
function usual<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch((error) => {
    if (!USUAL.includes(error.code)) throw error;
    return undefined;
  });
}
