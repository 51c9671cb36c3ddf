import type { DnsZone } from '../../../api/schemas/dns.ts';
import { backoffMs } from '../../../base/timing/retry.ts';
import type { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { DnsRecord } from './message.ts';
import {
  type DnsSite,
  isMarker,
  type NameProblem,
  planName,
  withoutDisplaced,
  type ZoneUpdatePlan,
} from './ownership.ts';
import type { DnsServer } from './server.ts';

/** The longest time until the zone is compared again after an error. */
const ERROR_MS = 15_000;
/** The same while a name has a problem. */
const PROBLEM_MS = 60_000;
/** The same while all is well. */
const ROUTINE_MS = 300_000;
const NAMES_PER_UPDATE = 50;
/** How many problems of a zone are listed and logged. */
const MAX_LISTED = 20;
/** For the time slicer: the cost of decoding a record or planning a name. */
const STEPS = 50;

export interface ZoneOptions extends DnsSite {
  readonly server: Pick<DnsServer, 'transfer' | 'probe' | 'update'>;
  /** Resolves when the wanted records reflect this node's pool. */
  readonly settle: () => Promise<void>;
  /** Resolves when this node's pool has all changes of the cluster. */
  readonly barrier: () => Promise<void>;
  readonly slicer: TimeSlicer;
  readonly signal: AbortSignal;
  /** A monotonic clock; milliseconds. */
  readonly clock: () => number;
  readonly log: { info(text: string): void; warn(text: string): void };
}

/**
 * Keeps one zone in step with the wanted records. The zone itself is the only memory of what ippool has created: a comparison
 * transfers it, and later changes are planned against that copy.
 */
export class SyncedZone {
  readonly name: string;
  readonly #options: ZoneOptions;
  readonly #wanted = new Map<string, Map<string, 'A' | 'AAAA' | 'PTR'>>();
  /** For each name, the wanted addresses for which the name is only an alias. */
  readonly #aliases = new Map<string, Set<string>>();
  /** Our copy of the zone. It is undefined before the first transfer, and after an error, which leaves an update's outcome unknown. */
  #copy: Map<string, readonly DnsRecord[]> | undefined;
  /** The names to update, each with the time of its change, the oldest first. */
  readonly #pending = new Map<string, number>();
  readonly #problems = new Map<string, NameProblem>();
  /**
   * `#rejected` has the names whose prerequisites the server has rejected since the last zone transfer. `#rejectedBefore` has those from
   * the period before that transfer.
   */
  #rejected = new Set<string>();
  #rejectedBefore = new Set<string>();
  #error: string | undefined;
  #isClaimed = false;
  /** The time of the oldest change that will reach the server only with the next comparison. */
  #behindSince: number | undefined;
  /** The time of the oldest change in the update that is under way. */
  #sendingSince: number | undefined;
  #compareAt = 0;
  /**
   * `#failures` counts the consecutive runs that ended with an error or an outdated copy. `#problemRounds` counts the consecutive
   * comparisons with a problem.
   */
  #failures = 0;
  #problemRounds = 0;
  #running: Promise<void> | undefined;

  constructor(name: string, options: ZoneOptions) {
    this.name = name;
    this.#options = options;
    this.#behindSince = options.clock();
  }

  get status(): DnsZone {
    const listed: (NameProblem & { name: string })[] = [];
    for (const [name, problem] of this.#problems) {
      if (listed.push({ name, ...problem }) === MAX_LISTED) break;
    }

    const now = this.#options.clock();
    return {
      zone: this.name,
      names: this.#wanted.size,
      lag_seconds: Math.round(now - this.#oldest(now)) / 1000,
      error: this.#error ?? null,
      failed_names: this.#problems.size,
      problems: listed.map(({ text }) => text),
      problem_details: listed.map(({ text, ...details }) => details),
    };
  }

  /**
   * Marks the zone as one in which a network of the pool can have names. Until then, the zone's existing records are not removed, because
   * ippool may have been started with the wrong data or VRF.
   */
  claim(): void {
    this.#isClaimed = true;
  }

  add(name: string, type: 'A' | 'AAAA' | 'PTR', data: string): void {
    this.#wanted.getOrInsertComputed(name, () => new Map()).set(data, type);
    this.#queue(name);
  }

  addAlias(name: string, type: 'A' | 'AAAA', ip: string): void {
    this.#aliases.getOrInsertComputed(name, () => new Set()).add(ip);
    this.add(name, type, ip);
  }

  remove(name: string, data: string): void {
    const aliases = this.#aliases.get(name);
    if (aliases?.delete(data) && aliases.size === 0) this.#aliases.delete(name);
    const wanted = this.#wanted.get(name);
    if (wanted?.delete(data) && wanted.size === 0) this.#wanted.delete(name);
    this.#queue(name);
  }

  /** Sends the pending updates, and compares the zone if that is due. Joins a run that is in progress. Never rejects. */
  run(): Promise<void> {
    return (this.#running ??= this.#work()
      .catch((error: unknown) => this.#fail(error as Error))
      .finally(() => (this.#running = undefined)));
  }

  #queue(name: string): void {
    if (this.#copy && !this.#pending.has(name)) this.#pending.set(name, this.#options.clock());
  }

  #oldest(now: number): number {
    const [pending = now] = this.#pending.values();
    return Math.min(pending, this.#behindSince ?? now, this.#sendingSince ?? now);
  }

  async #work(): Promise<void> {
    const { clock, log } = this.#options;
    const isDue = clock() >= this.#compareAt;
    if (isDue) await this.#compare();
    else if (!this.#copy) return;
    const isCurrent = await this.#flush();
    if (isDue) {
      if (this.#error !== undefined) log.info(`the DNS zone ${this.name} has caught up`);
      this.#error = undefined;
      this.#compareAt = clock() + ROUTINE_MS;
      this.#problemRounds = this.#problems.size > 0 ? this.#problemRounds + 1 : 0;
      if (isCurrent) {
        this.#failures = 0;
        this.#behindSince = undefined;
      }
    }
    if (!isCurrent) this.#compareWithin(backoffMs(++this.#failures, 250, ERROR_MS));
    if (this.#problems.size > 0) this.#compareWithin(backoffMs(this.#problemRounds + 1, 1000, PROBLEM_MS));
  }

  #compareWithin(ms: number): void {
    this.#compareAt = Math.min(this.#compareAt, this.#options.clock() + ms);
  }

  #fail({ message }: Error): void {
    const { clock, log, signal } = this.#options;
    if (signal.aborted) return;
    if (message !== this.#error) log.warn(`the DNS zone ${this.name} is not being updated. ${message}`);
    this.#error = message;
    this.#behindSince = this.#oldest(clock());
    this.#copy = this.#sendingSince = undefined;
    this.#pending.clear();
    this.#compareAt = clock() + backoffMs(++this.#failures, 250, ERROR_MS);
  }

  /** Transfers the zone, and queues the names that differ. */
  async #compare(): Promise<void> {
    const { server, slicer, signal, barrier, settle, owner } = this.#options;
    await server.probe(this.name, signal);

    const copy = new Map<string, DnsRecord[]>();
    let hasMarkers = false;
    for await (const records of server.transfer(this.name, signal)) {
      for (const record of records) {
        const ofName = copy.get(record.name);
        if (ofName) ofName.push(record);
        else copy.set(record.name, [record]);
        hasMarkers ||= isMarker(record, owner);
        if (slicer.isDue(STEPS)) await slicer.pause();
      }
    }

    // The pool must be at least as new as the copy. Otherwise a node that lags would undo the updates of its successor.
    await barrier();
    await settle();
    if (hasMarkers && !this.#isClaimed) {
      const cause = `It has records of the owner ${owner}, but no network with a DNS domain belongs to it, so they are kept`;
      throw new Error(`${cause}. Check --data and --dns-vrf. If the records are obsolete, delete them`);
    }

    this.#copy = copy;
    this.#rejectedBefore = this.#rejected;
    this.#rejected = new Set();

    for (const names of [this.#wanted, copy, this.#problems]) {
      for (const name of names.keys()) {
        if (names === copy && this.#wanted.has(name)) continue;
        const { changes, problem } = this.#plan(name);
        if (changes.length > 0 || problem?.text !== this.#problems.get(name)?.text) this.#queue(name);
        if (slicer.isDue(STEPS)) await slicer.pause();
      }
    }
  }

  /** @returns false if the copy has turned out to be outdated */
  async #flush(): Promise<boolean> {
    const { settle, slicer, clock } = this.#options;
    let isCurrent = true;
    // Later changes wait for the next run, so that a steady stream of them neither postpones a comparison nor is sent one by one.
    for (let left = this.#pending.size; left > 0; left -= NAMES_PER_UPDATE) {
      await settle();
      const plans: [string, ZoneUpdatePlan][] = [];
      const [since] = this.#pending.values();
      this.#sendingSince = since;
      for (const name of this.#pending.keys()) {
        this.#pending.delete(name);
        if (plans.push([name, this.#plan(name)]) === NAMES_PER_UPDATE) break;
      }
      if (!(await this.#send(plans))) {
        isCurrent = false;
        this.#behindSince = this.#oldest(clock());
      }
      this.#sendingSince = undefined;
      if (slicer.isDue(plans.length * STEPS)) await slicer.pause();
    }
    return isCurrent;
  }

  /** Sends updates. A refused batch is bisected to isolate the names that cause the refusal. @returns as {@link SyncedZone.#flush} */
  async #send(plans: readonly (readonly [string, ZoneUpdatePlan])[]): Promise<boolean> {
    const { server, signal } = this.#options;
    const updates = plans.map(([, plan]) => plan).filter(({ changes }) => changes.length > 0);
    const code = updates.length > 0 ? await server.update(this.name, updates, signal) : 'NOERROR';
    if (code !== 'NOERROR' && plans.length > 1) {
      const isFirstCurrent = await this.#send(plans.slice(0, plans.length >> 1));
      return (await this.#send(plans.slice(plans.length >> 1))) && isFirstCurrent;
    }
    for (const [name, { result, problem }] of plans) {
      if (isFailedPrerequisite(code)) {
        this.#rejected.add(name);
        // The usual cause is an outdated copy. If a new transfer has not helped, report a problem for this name.
        if (!this.#rejectedBefore.has(name)) return false;
      }
      this.#note(name, code === 'NOERROR' ? problem : { text: refusalText(name, code) });
      if (code !== 'NOERROR') continue;
      if (result.length > 0) this.#copy?.set(name, result);
      else this.#copy?.delete(name);
    }
    return true;
  }

  #note(name: string, problem: NameProblem | undefined): void {
    if (problem?.text === this.#problems.get(name)?.text) return;
    if (problem === undefined) this.#problems.delete(name);
    else if (this.#problems.set(name, problem).size <= MAX_LISTED) this.#options.log.warn(problem.text);
  }

  #plan(name: string): ZoneUpdatePlan {
    const all = this.#wanted.get(name) ?? new Map<never, never>();
    const aliases = this.#aliases.get(name);
    const wanted = aliases ? withoutDisplaced(all, aliases, this.#options) : all;
    const state = {
      name,
      wanted,
      isApex: name === this.name,
      existing: this.#copy?.get(name) ?? [],
      hiddenBy: this.#cutAbove(name),
    };
    return planName(state, this.#options);
  }

  /** Returns the nearest ancestor of a name that has an NS or DNAME record, if any. The zone's apex does not count. */
  #cutAbove(name: string): string | undefined {
    const parent = name.slice(name.indexOf('.') + 1);
    if (parent === name || parent.length <= this.name.length) return undefined;
    const isCut = this.#copy?.get(parent)?.some(({ type }) => type === 'NS' || type === 'DNAME');
    return isCut ? parent : this.#cutAbove(parent);
  }
}

function isFailedPrerequisite(code: string): boolean {
  return code === 'NXRRSET' || code === 'YXRRSET';
}

function refusalText(name: string, code: string): string {
  const remedy = isFailedPrerequisite(code)
    ? 'The records of that name do not match the zone transfer. Rewrite them; in PowerDNS, split TXT strings of more than 255 characters'
    : "See the server's log. The zone's update-policy must grant A, AAAA, PTR, and TXT";
  return `The DNS server refuses to update ${name} (${code}). ${remedy}`;
}
