import { nextSlice } from '../../base/timing/time-slicer.ts';
import type { Forwarding } from '../allocations/forwarding.ts';
import type { VmAddresses } from '../allocations/vm-addresses.ts';
import { affectedByAll } from '../engine/commit/decision.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Origin, PoolEvent } from '../pool/events/events.ts';
import type { Network } from '../pool/network/network.ts';
import type { FactSource, ListFact } from './facts.ts';
import type { ListMemory } from './memory.ts';
import type { ListEntry, HostListRequest } from './request.ts';

/** What lists must know about the hosts that run an agent. */
export interface GuardingHosts {
  /** By name. */
  readonly all: ReadonlyMap<string, unknown>;
  /** Whether a host's guests may have addresses in the network with this ID, because the host serves it or used to. */
  guards(host: string, network: string): boolean;
}

export interface ListLog {
  repaired(facts: object, message: string): void;
  warn(facts: object, message: string): void;
}

/** The parts that all lists share. */
export interface ListContext {
  readonly core: Core;
  readonly vms: VmAddresses;
  readonly forwarding: Forwarding;
  readonly memory: ListMemory;
  readonly agents: GuardingHosts;
  readonly log?: ListLog | undefined;
}

/** A list while it is being handled. Every step takes one. */
export interface ReceivedList extends ListContext {
  readonly scope: Scope;
  readonly request: HostListRequest;
  readonly source: FactSource;
  /** The only network that the list covers, if it names one. */
  readonly network: Network | undefined;
  /** The folded IDs of the listed VMs. */
  readonly ids: Set<string>;
  /** The notes in the entries; see ../roster/note.ts. */
  readonly notes: Set<string>;
  /** Only in an offer: the folded IDs of the VMs whose entries are left out, because the pool already has them. */
  readonly recorded: Set<string>;
  readonly entries: LocatedEntry[];
  /** By key. The entries give the first facts, and compare.ts adds those about the other allocations. */
  readonly facts: Map<string, ListFact>;
  /** Looks up a fact of the host's previous list. */
  readonly previous: (key: string) => ListFact | undefined;
  /** The entries that have changed the pool, or would have without a dry run. */
  readonly restored: ListFact[];
  readonly moved: ListFact[];
}

export interface LocatedEntry {
  readonly entry: ListEntry;
  readonly fact: ListFact;
  /** The networks that may be meant. A repair needs exactly one. */
  readonly networks: readonly Network[];
}

interface AllocationChanges<T> {
  readonly events: PoolEvent[];
  readonly result: T[];
}

/**
 * Changes allocations in batches, and returns the results of all batches. Other requests run meanwhile, so `decide` gets the current state
 * of each allocation, without those that have ended or have another owner by then.
 */
export async function changeInBatches<T>(
  { core: { pool, transactions, batch }, scope }: ReceivedList,
  all: readonly LocatedAllocation[],
  decide: (current: LocatedAllocation[], origin: Origin) => AllocationChanges<T>,
): Promise<T[]> {
  const current = ({ network, allocation: seen }: LocatedAllocation) => {
    const allocation = pool.find(network.id) === network ? network.byOwner(seen) : undefined;
    const isSame = allocation?.offset === seen.offset && allocation.allocated_at === seen.allocated_at;
    return isSame ? { network, allocation } : [];
  };

  const results: T[] = [];
  for (let first = 0; first < all.length; first += batch) {
    const some = all.slice(first, first + batch);
    const affected = () => affectedByAll(some);
    results.push(...(await transactions.commit(scope, affected, (origin) => decide(some.flatMap(current), origin))));
    await nextSlice();
  }
  return results;
}
