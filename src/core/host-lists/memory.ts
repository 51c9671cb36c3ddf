import { HOUR_MS } from '../../base/time-units.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import {
  factKeyOf,
  type FactSource,
  isRoutineFact,
  type ListFact,
  recordedPlaceOf,
  withholdsAddress,
} from './facts.ts';

/** The share of the heap that the facts may take. */
const HEAP_SHARE = 0.1;
/** The approximate size of a fact, and of a list without its facts, apart from their texts. */
const FACT_BYTES = 300;
const LIST_BYTES = 1000;

interface RememberedList {
  readonly source: FactSource;
  readonly facts: ReadonlyMap<string, ListFact>;
  /** The facts that are not routine; see {@link isRoutineFact}. */
  readonly unusual: readonly ListFact[];
  readonly bytes: number;
  withholds: boolean;
}

/**
 * Remembers the facts of each sender's latest list for an hour. Nothing is stored, and each node of a cluster has its own memory. When it is
 * half full, it takes no more routine facts; when it is full, it forgets the largest lists.
 */
export class ListMemory {
  /** Oldest first. */
  readonly #lists = new Set<RememberedList>();
  readonly #now: () => number;
  readonly #maxBytes: number;
  #bytes = 0;
  #version = 0;

  /** @param heapLimit in bytes */
  constructor(now: () => number, heapLimit: number) {
    this.#now = now;
    this.#maxBytes = heapLimit * HEAP_SHARE;
  }

  /** The number of lists, which is also the cost of a lookup. */
  get size(): number {
    return this.#lists.size;
  }

  /** No list can have more facts remembered than this. */
  get maxFacts(): number {
    return this.#maxBytes / 2 / FACT_BYTES;
  }

  /** Grows whenever the result of {@link withholding} may have changed. */
  get version(): number {
    this.#expire();
    return this.#version;
  }

  /** Remembers the facts of a list, instead of those that it outdates. @param ids the folded IDs of the list's VMs */
  async add(source: FactSource, all: ReadonlyMap<string, ListFact>, ids: ReadonlySet<string>): Promise<void> {
    const slicer = new TimeSlicer();
    await this.#correctEarlier(source, all, ids);

    const outdated = () =>
      this.#current().filter(({ source: old }) => old.isForeign === source.isForeign && follows(source, old));
    const bytesOfOthers = outdated().reduce((rest, old) => rest - old.bytes, this.#bytes);

    const facts = new Map<string, ListFact>();
    let bytes = LIST_BYTES + source.limits.length + source.filters.length;
    const keep = (fact: ListFact, maxBytes: number) => {
      if (bytes >= maxBytes) return;
      facts.set(fact.key, fact);
      bytes += FACT_BYTES + 4 * fact.key.length + 2 * (fact.problem?.reason?.length ?? 0);
    };
    await slicer.each(all.values(), (fact) => isRoutineFact(fact) || keep(fact, this.#maxBytes / 2));
    const unusual = [...facts.values()];
    await slicer.each(all.values(), (fact) => isRoutineFact(fact) && keep(fact, this.#maxBytes / 2 - bytesOfOthers));

    for (const old of outdated()) this.#forget(old);
    if (facts.size === 0) return;
    const withholds = unusual.some(withholdsAddress);
    this.#lists.add({ source, facts, unusual, bytes, withholds });
    this.#bytes += bytes;
    if (withholds) this.#version++;

    while (this.#bytes > this.#maxBytes) {
      this.#forget([...this.#lists].reduce((largest, list) => (list.bytes > largest.bytes ? list : largest)));
    }
  }

  /**
   * A foreign list and an accepted one do not replace each other, because they may come from two hosts with one name. But the later one is
   * the better witness of what runs there. An accepted list also ends a foreign one's alarms about its VMs, as when a timer is corrected.
   * For a running guest, it must run the same address, because the ID alone may be that of a namesake or of a stale file.
   */
  async #correctEarlier(
    next: FactSource,
    facts: ReadonlyMap<string, ListFact>,
    ids: ReadonlySet<string>,
  ): Promise<void> {
    for (const { source: old, unusual } of this.#current()) {
      if (old.isForeign === next.isForeign || old.limits !== next.limits) continue;
      old.isSuperseded ||= follows(next, old);
      if (!next.isConclusive) continue;

      await new TimeSlicer().each(unusual, (fact) => {
        const isListed = fact.says === 'runs' ? facts.get(fact.key)?.says === 'runs' : ids.has(foldVm(fact.vm_id));
        if (!isListed) return;
        fact.problem = undefined;
        fact.refusal = undefined;
      });
    }
  }

  /** Returns a function that looks up what the same host has said last, in the same kind of list. */
  previousOf({ kind, host, limits }: FactSource): (key: string) => ListFact | undefined {
    const own = this.#current().filter(
      ({ source }) => source.kind === kind && source.host === host && source.limits === limits,
    );
    return (key) => own.findLast(({ facts }) => facts.has(key))?.facts.get(key);
  }

  /** Whether a list from elsewhere than `host` has an allocation's VM. That keeps the allocation from being released. */
  isListedElsewhere(located: LocatedAllocation, host: string): boolean {
    return this.#about(located).some(
      ({ says, source }) => says !== 'missing' && source.kind !== 'offer' && (source.host !== host || source.isForeign),
    );
  }

  /** Returns the facts that say that an allocation's guest runs. */
  runsOf(located: LocatedAllocation): ListFact[] {
    return this.#evidenceOn(located).filter(({ says, source }) => says === 'runs' && !source.isSuperseded);
  }

  /** Whether the lists show that a guest runs on no other host than `host`. If its recorded host has sent no list, they show nothing. */
  runsNowhereElse(located: LocatedAllocation, host: string): boolean {
    const recorded = located.allocation.attributes.host;
    const others = this.#evidenceOn(located).filter(({ source }) => source.host !== host && !source.isForeign);
    if (others.some(({ says }) => says === 'runs')) return false;
    return recorded === undefined || others.some(({ source }) => source.host === recorded && source.isConclusive);
  }

  /** Yields the facts of lists and dry runs that are not routine. Every problem involves one of them. */
  *unusual(): Generator<ListFact> {
    for (const list of this.#current()) if (list.source.kind !== 'offer') yield* list.unusual;
  }

  /** Yields the facts of offers. An offer has facts only for the addresses that were not recorded. */
  *offered(): Generator<ListFact> {
    for (const list of this.#current()) if (list.source.kind === 'offer') yield* list.unusual;
  }

  /** Sets {@link ListFact.withheldFor} in a fact that is already remembered. */
  withhold(fact: ListFact, key: string | undefined): void {
    fact.withheldFor = key;
    for (const list of this.#lists) list.withholds ||= list.source === fact.source;
    this.#version++;
  }

  /** Returns the facts that withhold their address. Those of dry runs never do. */
  withholding(): ListFact[] {
    const lists = this.#current().filter(({ withholds, source }) => withholds && source.kind !== 'dry run');
    return lists.flatMap(({ unusual }) => unusual.filter(withholdsAddress));
  }

  /** Returns what real lists have said about an allocation at its present place. */
  #evidenceOn(located: LocatedAllocation): ListFact[] {
    const place = recordedPlaceOf(located.allocation);
    return this.#about(located).filter((fact) => fact.source.kind === 'list' && fact.place === place);
  }

  #about(located: LocatedAllocation): ListFact[] {
    const key = factKeyOf(located);
    return this.#current().flatMap(({ facts }) => facts.get(key) ?? []);
  }

  #current(): RememberedList[] {
    this.#expire();
    return [...this.#lists];
  }

  #expire(): void {
    for (const list of this.#lists) {
      if (this.#now() - list.source.at < HOUR_MS) return;
      this.#forget(list);
    }
  }

  #forget(list: RememberedList): void {
    this.#lists.delete(list);
    this.#bytes -= list.bytes;
    if (list.withholds) this.#version++;
  }
}

/** Whether a list is the successor of another. */
function follows(next: FactSource, old: FactSource): boolean {
  if (next.host !== old.host || next.limits !== old.limits) return false;

  // A timer's whole list also outdates what somebody has tried by hand.
  if (next.kind === 'list' && next.filters === '') return old.kind !== 'offer';
  return next.kind === old.kind && next.filters === old.filters;
}
