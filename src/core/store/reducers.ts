import type { ClaimedState, PlaceSpan, Requirements } from '../claim.ts';
import { finish, type Steps } from '../../base/collections/steps.ts';
import { unknownFormatError } from './unknown.ts';

/**
 * An event of any family (see {@link Reducer}). The fields below mean the same in every family, and the history can be searched by them.
 * Only the event's own family knows its other fields.
 */
export interface DomainEvent {
  readonly type: string;
  /** Time of the event; milliseconds since 1970. Missing in events that occur only in snapshots. */
  readonly at?: number;
  /** Who made the change. */
  readonly actor?: string;
  /** The ID of the event's network. */
  readonly network?: string;
  /** The network's VRF. If it is missing, the VRF is `default` or follows from the network. */
  readonly vrf?: string;
  /** The ID of the event's allocation, if that ID is stored instead of derived from the address and the time. */
  readonly id?: string;
  readonly vm_id?: string;
  /** The UUID of the hypervisor's domain to which the VM `vm_id` is linked. */
  readonly linked_uuid?: string | undefined;
  /** The host name and the MAC of the event's allocation. They are missing in an update that removes them. */
  readonly hostname?: string | null | undefined;
  readonly mac?: string | null | undefined;
  /** The previous owner, in an event that transfers an allocation to `vm_id`. */
  readonly from?: { readonly vm_id: string };
  /** The event's address in canonical text, or the first address of a range that ends with `end_ip`. */
  readonly ip?: string;
  readonly end_ip?: string;
  /** Its range or CIDR, as written in the request. */
  readonly range?: string;
  readonly cidr?: string;
}

/**
 * A reducer handles one family of events, such as those of the pool or of access control, and holds the state that they lead to. Each event
 * type belongs to one family. The journal, snapshots, verify, repair, export, and migration reach the state through {@link Reducers}, so
 * they work for any family.
 */
export type Reducer<E extends DomainEvent = DomainEvent> = Family<E> &
  // A family that has rules must be able to check them against the earlier events of the same commit.
  ({ violation(): undefined; readonly overlay?: never } | { overlay(): Overlay<E> });

interface Family<E extends DomainEvent> {
  /** The family's name. It is stored in the header of snapshots, so it must never change. */
  readonly name: string;
  readonly types: readonly E['type'][];
  /**
   * Returns the rule that an event would break in the current state, or undefined. It checks stored events during a replay, and new events
   * before they are committed.
   */
  violation(event: E): string | undefined;
  /** Changes the state. Cannot fail for an event without a violation. */
  apply(event: E): void;
  /** Receives every event after its own family has applied it. Only a family whose state depends on others' events has this method. */
  follow?(event: DomainEvent): void;
  /**
   * Returns the shortest list of events that rebuilds the state as it is at the time of the call. The events are generated lazily, and
   * later changes of the state do not affect them.
   */
  snapshot(): Iterable<E>;
  /**
   * Exports the current state in a form that people and programs can read and an import can restore. The result maps section names to
   * lists, and each section belongs to one family. Equal states give equal lists. Read the sections once, in order. An undefined item is
   * not a record: it lets the caller pause during a long search for the next record.
   */
  export(filter: ExportFilter): Readonly<Record<string, Iterable<object | undefined>>>;
  /** Returns the claims that must still hold when these events, decided on the current state, land in a shared log. */
  requirementsOf(events: readonly E[]): Requirements;
  /** The view of the state that claims are tested against. Each family covers its own networks, spaces, and counters. */
  readonly claimed: ClaimedState;
  readonly offline: OfflineReducer<E>;
  /** Creates a {@link Tolerance} for one replay. Absent if no release has written contradictory events of this family. */
  tolerance?(): Tolerance<E>;
  /**
   * Describes an event as a {@link SignOfLife}, so that its repeats can be dropped from the history, or returns undefined if the event is
   * not about a subject that sends such signs. Only a family with periodic reports, such as those of hosts, has this method.
   */
  signOfLife?(event: E): SignOfLife | undefined;
}

/** What an event says about its subject, apart from the time. Of a run of equal signs, the history needs only the first and the last. */
export interface SignOfLife {
  readonly subject: string;
  readonly content: string;
}

/**
 * Recognizes and corrects the contradictions that earlier releases wrote. {@link ./replay.ts} calls it before it applies an
 * event. It must ignore the events of other families.
 */
export interface Tolerance<E extends DomainEvent = DomainEvent> {
  /** Whether an earlier release could have written this event, which has a violation. If so, it is applied next. */
  accept(event: E): boolean;
  /** Receives each event without a violation. */
  follow(event: E): void;
  /** Yields the events that correct the accepted contradictions. Apply each event before reading the next. */
  corrections(): Iterable<E>;
}

/** The state of a family as it would be after some events. Applying an event to it leaves the real state as it is. */
export type Overlay<E extends DomainEvent = DomainEvent> = Pick<Family<E>, 'violation' | 'apply'>;

/** The cost of checking an event; see {@link Steps}. */
const CHECK = 16;

/** The operations needed by commands that work on a data folder while no server uses it. */
export interface OfflineReducer<E extends DomainEvent = DomainEvent> {
  /** Returns a new reducer of the same family, with an empty state. */
  empty(): Reducer<E>;
  /** Whether there is nothing in the state that is worth keeping. */
  isEmpty(): boolean;
  /** Returns the plural noun under which a summary counts a snapshot event, such as `allocations`, or undefined if it is not counted. */
  kindOf(event: E): string | undefined;
  /**
   * Normalizes a snapshot event for comparing two replays of the same history, by removing what may differ between them. Returns undefined
   * to leave the event out of the comparison. If the method is absent, events are compared as they are.
   */
  afterReplay?(event: E): DomainEvent | undefined;
  /**
   * Normalizes a snapshot event for comparing a state with its copy in another store, by removing what may differ between them. Returns
   * undefined to leave the event out of the comparison. If the method is absent, events are compared as they are.
   */
  afterMove?(event: E): DomainEvent | undefined;
  /**
   * Rewrites a snapshot event as if nothing had happened after `time` (milliseconds since 1970), or returns the same object if it needs no
   * change. This repairs a folder that was written while the clock was ahead. If the method is absent, only `at` is changed.
   */
  notAfter?(event: E, time: number): E;
  /**
   * Returns the events to apply before serving a state that may lack recent changes, such as a restored backup.
   *
   * @param at milliseconds since 1970
   * @param lost what is known of the lost events of all families. Those from damaged text have only some of their fields
   */
  afterRestore?(at: number, lost: readonly DomainEvent[]): readonly E[];
  /**
   * Used by a repair for an event that breaks a rule because earlier records are lost. Returns the events that the lost records must have
   * contained, followed by the event itself. If the result is empty or the method is absent, the repair drops the event.
   */
  overrule?(event: E): readonly E[];
  /**
   * Used by a repair for a commit that has lost some records. Returns, for each remaining event, the event to apply instead, or undefined
   * to drop it. If the method is absent, all events are applied unchanged.
   */
  ofBrokenCommit?(events: readonly E[]): readonly (E | undefined)[];
}

/** Selects the contents of an export. Entries that have expired by `now`, in milliseconds since 1970, are left out. */
export interface ExportFilter {
  readonly now: number;
  /** Whether to include a network; `vrf` is missing for a deleted one. Data outside any network is included unless `isPartial` is set. */
  readonly includes: (network: string, vrf?: string) => boolean;
  /** If `includes` accepts only one network, this is its ID. The export then does not have to visit the other networks. */
  readonly only?: string | undefined;
  readonly isPartial?: boolean;
}

/** Receives the events of a data folder; {@link Reducers} is one. */
export type EventSink = Pick<Reducers, 'requireKnown' | 'admit'>;

/** A snapshot of all families. */
export interface ReducersSnapshot {
  /** Names of the families that have events in it. */
  readonly families: readonly string[];
  readonly events: Iterable<DomainEvent>;
}

/** The registry: all families of a store with their states. */
export class Reducers implements ClaimedState {
  readonly #reducers: readonly Reducer[];
  readonly #followers: readonly Reducer[];
  readonly #create: (() => Reducers) | undefined;
  readonly #byType = new Map<string, Reducer>();
  /** The type that was looked up last, and its family: most events of a long replay have the same type. */
  #type: string | undefined;
  #reducer: Reducer | undefined;

  /**
   * @param create makes the result of {@link empty}; needed if a family reads the state of another
   * @throws Error when two families have the same name or the same type
   */
  constructor(reducers: readonly Reducer[], create?: () => Reducers) {
    this.#reducers = reducers;
    this.#followers = reducers.filter((reducer) => 'follow' in reducer);
    this.#create = create;
    const names = new Set<string>();
    for (const reducer of reducers) {
      if (names.has(reducer.name)) throw new Error(`Two event families have the name ${reducer.name}`);
      names.add(reducer.name);
      for (const type of reducer.types) {
        const other = this.#byType.get(type);
        if (other) throw new Error(`Event type ${type} belongs to the families ${other.name} and ${reducer.name}`);
        this.#byType.set(type, reducer);
      }
    }
  }

  /** Whether a family is registered for an event type. */
  hasType(type: string): boolean {
    return type === this.#type || this.#byType.has(type);
  }

  /** Returns a new registry with the same families and empty states. */
  empty(): Reducers {
    return this.#create?.() ?? new Reducers(this.#reducers.map((reducer) => reducer.offline.empty()));
  }

  /** Returns the rule that an event would break, or undefined. @throws PoolError `data_mismatch` for an unknown type */
  violation(event: DomainEvent): string | undefined {
    return this.#of(event).violation(event);
  }

  /** Finds the first rule that the events of a commit would break if they were replayed in order. Changes nothing. */
  check(events: readonly DomainEvent[]): string | undefined {
    // A single event has no earlier one to build on, so it needs no overlay.
    const only = events.length === 1 ? events[0] : undefined;
    return only ? this.violation(only) : finish(this.checkStepwise(events));
  }

  /** Like {@link check}, but in steps that the caller can pause. */
  *checkStepwise(events: readonly DomainEvent[]): Steps<string | undefined> {
    const overlays = new Map<Reducer, Overlay | undefined>();
    for (const event of events) {
      const reducer = this.#of(event);
      if (!overlays.has(reducer)) overlays.set(reducer, reducer.overlay?.());
      const overlay = overlays.get(reducer);
      const violation = overlay?.violation(event);
      if (violation !== undefined) return violation;
      overlay?.apply(event);
      yield CHECK;
    }
    return undefined;
  }

  /** Changes the state of the event's family. @throws PoolError `data_mismatch` for an unknown type */
  apply(event: DomainEvent): void {
    this.#of(event).apply(event);
    for (const follower of this.#followers) follower.follow?.(event);
  }

  /** Applies an event that breaks no rule; otherwise returns the rule. @throws PoolError as {@link violation} */
  admit(event: DomainEvent): string | undefined {
    const violation = this.violation(event);
    if (violation === undefined) this.apply(event);
    return violation;
  }

  /** See {@link Reducer.tolerance}. */
  tolerances(): Tolerance[] {
    return this.#reducers.flatMap((reducer) => reducer.tolerance?.() ?? []);
  }

  /** Whether the family of an event type has signs of life. */
  hasSignsOfLife(type: string): boolean {
    return this.#byType.get(type)?.signOfLife !== undefined;
  }

  /** See {@link Reducer.signOfLife}. */
  signOfLife(event: DomainEvent): SignOfLife | undefined {
    return this.#byType.get(event.type)?.signOfLife?.(event);
  }

  /** See {@link OfflineReducer.overrule}. */
  overrule(event: DomainEvent): readonly DomainEvent[] {
    return this.#of(event).offline.overrule?.(event) ?? [];
  }

  /** See {@link OfflineReducer.ofBrokenCommit}. */
  ofBrokenCommit(events: readonly DomainEvent[]): (DomainEvent | undefined)[] {
    const usable = new Map<DomainEvent, DomainEvent | undefined>();
    for (const reducer of this.#reducers) {
      const own = events.filter((event) => this.#of(event) === reducer);
      const results = reducer.offline.ofBrokenCommit?.(own) ?? own;
      for (const [index, event] of own.entries()) usable.set(event, results[index]);
    }
    return events.map((event) => usable.get(event));
  }

  /** Returns the events that rebuild the current states of all families; see {@link Reducer.snapshot}. */
  snapshot(): ReducersSnapshot {
    const parts = this.#reducers.flatMap((reducer) => {
      const rest = reducer.snapshot()[Symbol.iterator]();
      const first = rest.next();
      return first.done ? [] : [{ name: reducer.name, first: first.value, rest: { [Symbol.iterator]: () => rest } }];
    });
    const events = function* () {
      for (const { first, rest } of parts) {
        yield first;
        yield* rest;
      }
    };
    return { families: parts.map(({ name }) => name), events: events() };
  }

  /** @throws PoolError `data_mismatch` if a family name is unknown, which means that a later version wrote the data */
  requireKnown(names: readonly string[]): void {
    const unknown = names.find((name) => !this.#reducers.some((reducer) => reducer.name === name));
    if (unknown !== undefined) throw unknownFormatError('events of the family', unknown);
  }

  /** Whether no family has a state that is worth keeping. */
  isEmpty(): boolean {
    return this.#reducers.every((reducer) => reducer.offline.isEmpty());
  }

  /** See {@link OfflineReducer.kindOf}. */
  kindOf(event: DomainEvent): string | undefined {
    return this.#of(event).offline.kindOf(event);
  }

  /** See {@link OfflineReducer.afterReplay}. */
  afterReplay(event: DomainEvent): DomainEvent | undefined {
    const { offline } = this.#of(event);
    return offline.afterReplay ? offline.afterReplay(event) : event;
  }

  /** See {@link OfflineReducer.afterMove}. */
  afterMove(event: DomainEvent): DomainEvent | undefined {
    const { offline } = this.#of(event);
    return offline.afterMove ? offline.afterMove(event) : event;
  }

  /** See {@link OfflineReducer.afterRestore}. */
  afterRestore(at: number, lost: readonly DomainEvent[] = []): DomainEvent[] {
    return this.#reducers.flatMap(({ offline }) => offline.afterRestore?.(at, lost) ?? []);
  }

  /** See {@link OfflineReducer.notAfter}. */
  notAfter(event: DomainEvent, time: number): DomainEvent {
    const { at = time } = event;
    return this.#of(event).offline.notAfter?.(event, time) ?? (at <= time ? event : { ...event, at: time });
  }

  /** All sections of all families at the moment of the call; see {@link Reducer.export}. */
  export(filter: ExportFilter): (readonly [section: string, items: Iterable<object | undefined>])[] {
    return this.#reducers.flatMap((reducer) => Object.entries(reducer.export(filter)));
  }

  /** See {@link Reducer.requirementsOf}. */
  requirementsOf(events: readonly DomainEvent[]): Requirements {
    const reducer = events[0] && this.#of(events[0]);
    if (!reducer || events.every((event) => this.#of(event) === reducer)) {
      return reducer?.requirementsOf(events) ?? { claims: [], changes: [] };
    }
    const parts = this.#reducers.map((each) => each.requirementsOf(events.filter((event) => this.#of(event) === each)));
    return { claims: parts.flatMap(({ claims }) => claims), changes: parts.flatMap(({ changes }) => changes) };
  }

  allocatedIn(network: string, first: bigint, last: bigint): PlaceSpan | undefined | null {
    for (const { claimed } of this.#reducers) {
      const found = claimed.allocatedIn(network, first, last);
      if (found !== null) return found;
    }
    return null;
  }

  isOwned(space: string, key: string): boolean {
    return this.#reducers.every(({ claimed }) => claimed.isOwned(space, key));
  }

  leftOf(counter: string): number | undefined {
    return this.#reducers.map(({ claimed }) => claimed.leftOf(counter)).find((left) => left !== undefined);
  }

  #of({ type }: DomainEvent): Reducer {
    if (type === this.#type && this.#reducer) return this.#reducer;
    const reducer = this.#byType.get(type);
    if (!reducer) throw unknownFormatError('an event of the type', type);
    this.#type = type;
    this.#reducer = reducer;
    return reducer;
  }
}
