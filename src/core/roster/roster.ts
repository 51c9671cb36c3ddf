import { DAY_MS } from '../../base/time-units.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import {
  type LossNoticed,
  type GuestProgram,
  type HostRetired,
  type NamedHostsHeard,
  type ReporterKey,
  type ReporterSet,
  REPORTING_PROGRAMS,
  type RosterEvent,
  type RunBegan,
  SITE_REALM,
  type WaitResumed,
} from './events.ts';
import { tenantOfRealm } from './realm.ts';

/** A note of an earlier run proves nothing. */
const MAX_RUNS = 1000;
/** Bounds the state that a token can create by inventing names of hosts. */
const MAX_REPORTERS_IN_REALM = 10_000;

interface StoredRun {
  readonly began: RunBegan;
  /** The number of addresses that each realm has got in this run. */
  readonly positions: Map<string, number>;
}

/** The state of the events in events.ts. */
export class Roster {
  /** By number, the oldest first. */
  readonly #runs = new Map<number, StoredRun>();
  #current: StoredRun | undefined;
  /** By host. */
  readonly #reporters = new Map<string, ReporterSet[]>();
  readonly #retired = new Map<string, HostRetired>();
  /** The last loss of each realm. */
  readonly #losses = new Map<string, LossNoticed>();
  /** These two are about the site's last loss. */
  #resumed: WaitResumed | undefined;
  #namedHeard: NamedHostsHeard | undefined;
  /** Caches, which every event of the roster clears. */
  #awaited: readonly ReporterSet[] | undefined;
  #awaitedAgents: readonly (readonly ReporterSet[])[] | undefined;
  #realms: ReadonlySet<string> | undefined;
  #version = 0;

  /** Changes with every event of the roster, and when a host has an address again after a day or more. */
  get version(): number {
    return this.#version;
  }

  get currentRun(): RunBegan | undefined {
    return this.#current?.began;
  }

  /** Whether the run with this number is too old to be remembered. */
  hasForgotten(number: number): boolean {
    return number <= (this.currentRun?.number ?? 0) - MAX_RUNS;
  }

  /** Returns how many addresses a realm has got in a run, or undefined if this data has not had that run. */
  positionOf({ number, run }: Pick<RunBegan, 'number' | 'run'>, realm: string): number | undefined {
    const stored = this.#runs.get(number);
    return stored?.began.run === run ? (stored.positions.get(realm) ?? 0) : undefined;
  }

  /** Returns 0 if the realm has had no loss of its own. */
  generationOf(realm: string): number {
    return this.#losses.get(realm)?.generation ?? 0;
  }

  get reporters(): ReporterSet[] {
    return [...this.#reporters.values()].flat();
  }

  /** Returns the reporters of a host, except its agent. */
  ofHost(name: string): readonly ReporterSet[] {
    return this.allOfHost(name).filter(({ program }) => program !== 'agent');
  }

  allOfHost(name: string): readonly ReporterSet[] {
    return this.#reporters.get(name) ?? [];
  }

  find({ name, program, realm }: ReporterKey): ReporterSet | undefined {
    return this.allOfHost(name).find((each) => each.program === program && each.realm === realm);
  }

  hasRoomFor(key: ReporterKey): boolean {
    // A host has at most one reporter for each program in a realm, so a roster with few hosts needs no count.
    if (this.#reporters.size < MAX_REPORTERS_IN_REALM / REPORTING_PROGRAMS.length || this.find(key)) return true;
    return this.reporters.filter(({ realm }) => realm === key.realm).length < MAX_REPORTERS_IN_REALM;
  }

  get awaited(): readonly ReporterSet[] {
    return (this.#awaited ??= this.reporters.filter(({ status }) => status === 'awaited'));
  }

  /** The awaited agents, in groups that hold up the same networks. There are few groups, however many agents the notes name. */
  get awaitedAgents(): readonly (readonly ReporterSet[])[] {
    const groupOf = ({ realm, networks, is_inferred }: ReporterSet) => JSON.stringify([realm, networks, is_inferred]);
    return (this.#awaitedAgents ??= [
      ...Map.groupBy(
        this.awaited.filter(({ program }) => program === 'agent'),
        groupOf,
      ).values(),
    ]);
  }

  /** The realms that have a reporter, apart from the site. */
  get realms(): ReadonlySet<string> {
    return (this.#realms ??= new Set(this.reporters.flatMap(({ realm }) => (realm === SITE_REALM ? [] : realm))));
  }

  isRetired(name: string): boolean {
    return this.#retired.has(name);
  }

  /** When a host was retired, in milliseconds since 1970. */
  retiredAt(name: string): number | undefined {
    return this.#retired.get(name)?.at;
  }

  /** Whether a retired host has got or started an address since its retirement. Plain requests do that without bringing it back. */
  isUsedSinceRetirement(name: string, { allocated_at, attributes }: Allocation): boolean {
    return Math.max(allocated_at, attributes.running_since ?? 0) > (this.retiredAt(name) ?? Infinity);
  }

  /** When the last loss that affects a realm was noticed, in milliseconds since 1970. */
  lostAt(realm: string): number | undefined {
    const times = [SITE_REALM, realm].flatMap((each) => this.#losses.get(each)?.at ?? []);
    return times.length > 0 ? Math.max(...times) : undefined;
  }

  /** The IDs of the networks that wait for `resume`. */
  get unofferedNetworks(): readonly string[] {
    const loss = this.#resumed ? undefined : this.#losses.get(SITE_REALM);
    return loss?.networks ?? NONE;
  }

  /** Whether a user has ended the whole wait since the last loss that affects a realm. */
  isResumed(realm = SITE_REALM): boolean {
    const ownLoss = realm === SITE_REALM ? undefined : this.#losses.get(realm);
    return this.#resumed !== undefined && this.#resumed.at > (ownLoss?.at ?? -Infinity);
  }

  get areNamedHostsHeard(): boolean {
    return (this.#resumed ?? this.#namedHeard) !== undefined;
  }

  /** Counts an address that a realm has got. */
  advance(realm: string): void {
    const positions = this.#current?.positions;
    positions?.set(realm, (positions.get(realm) ?? 0) + 1);
  }

  /** Notes that a host's program had an address at this time. */
  noteHeld(name: string, program: GuestProgram, at: number): void {
    const reporters = this.#reporters.get(name) ?? [];
    for (const [index, reporter] of reporters.entries()) {
      if (reporter.program !== program || at - (reporter.held_at ?? 0) < DAY_MS) continue;
      reporters[index] = { ...reporter, held_at: at };
      this.#changed();
    }
  }

  apply(event: RosterEvent): void {
    this.#changed();
    switch (event.type) {
      case 'run_began':
        this.#begin(event);
        return;
      case 'reporter_set':
        this.#set(event);
        return;
      case 'loss_noticed':
        this.#lose(event);
        return;
      case 'wait_resumed':
        this.#resume(event);
        return;
      case 'named_hosts_heard':
        this.#namedHeard = event;
        return;
      case 'host_retired':
        this.#reporters.delete(event.name);
        this.#retired.set(event.name, event);
    }
  }

  /** Losses and `resume` change the reporters, so those come last. */
  snapshot(): RosterEvent[] {
    const runs = [...this.#runs.values()].map(({ began, positions }) => ({
      ...began,
      positions: Object.fromEntries(positions),
    }));
    const endings = [this.#resumed, this.#namedHeard].filter((event) => event !== undefined);
    return [...runs, ...this.#losses.values(), ...endings, ...this.#retired.values(), ...this.reporters];
  }

  #changed(): void {
    this.#version++;
    this.#awaited = undefined;
    this.#awaitedAgents = undefined;
    this.#realms = undefined;
  }

  #begin(began: RunBegan): void {
    this.#current = { began, positions: new Map(Object.entries(began.positions ?? {})) };
    this.#runs.set(began.number, this.#current);
    this.#runs.delete(began.number - MAX_RUNS);
  }

  #set(event: ReporterSet): void {
    const replaced = this.find(event);
    this.#reporters.set(event.name, [...this.allOfHost(event.name).filter((each) => each !== replaced), event]);
    if (tenantOfRealm(event.realm) === undefined) this.#retired.delete(event.name);
  }

  #lose(event: LossNoticed): void {
    const isOfSite = event.realm === SITE_REALM;
    this.#losses.set(event.realm, event);
    if (isOfSite) {
      this.#resumed = undefined;
      this.#namedHeard = undefined;
    }
    this.#replaceStatus('heard', 'idle', ({ realm }) => isOfSite || realm === event.realm);
  }

  #resume(event: WaitResumed): void {
    if (event.name === undefined) this.#resumed = event;
    const isMeant = ({ name }: ReporterSet) => name === (event.name ?? name);
    this.#replaceStatus('awaited', 'heard', isMeant);
    this.#replaceStatus('idle', 'heard', isMeant);
  }

  #replaceStatus(
    from: ReporterSet['status'],
    status: ReporterSet['status'],
    isMeant: (reporter: ReporterSet) => boolean,
  ): void {
    for (const reporters of this.#reporters.values()) {
      for (const [index, reporter] of reporters.entries()) {
        if (reporter.status === from && isMeant(reporter)) reporters[index] = { ...reporter, status };
      }
    }
  }
}

const NONE: readonly string[] = [];
