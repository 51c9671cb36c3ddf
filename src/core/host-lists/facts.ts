// A fact is what one list says about one VM at one address. Facts are all that is remembered of a list.
import type { ErrorCode } from '../../base/errors.ts';
import { foldVm } from '../../base/uuid.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { Network } from '../pool/network/network.ts';
import { isOfGuest } from '../pool/owner/link.ts';
import { isSameVm } from '../pool/owner/normalize.ts';

/** The list from which a fact comes. */
export interface FactSource {
  readonly kind: 'list' | 'dry run' | 'offer';
  /** Empty unless the list is about a single host. */
  readonly host: string;
  /** The tenant and the networks to which the token is limited. They tell apart senders that use the same host name. */
  readonly limits: string;
  readonly seesAllNetworks: boolean;
  /** Whether the token, or its tenant, has a quota on addresses. */
  readonly hasQuota: boolean;
  /** Whether the token may speak for the whole host. A tenant can send any host's name. */
  readonly speaksForHost: boolean;
  /** Tells the timers of one host apart, such as two that cover different networks. Empty for a complete list without filters. */
  readonly filters: string;
  /** Lists are numbered in the order of their arrival, so no host's clock matters. */
  readonly number: number;
  /** When the list arrived, in milliseconds since 1970. */
  readonly at: number;
  /** Whether the list is refused because it seems to come from another host than the one that it names, as that of a copied timer does. */
  isForeign: boolean;
  /** Whether the list is complete and was accepted. Only such a list shows that a VM does not run on its host. */
  isConclusive: boolean;
  /** Whether a later list under the same host name has been remembered beside it. It then no longer shows that a guest runs. */
  isSuperseded?: boolean;
}

/**
 * How a VM has given up an address. A running guest gets a `released` address back if it is free, but not one that a renumbering or a
 * failover has `replaced`. `vm set --replace` counts as a release here; repair.ts recognizes it by its reservation.
 */
export type AddressEnding = 'released' | 'replaced';

/** The value of {@link ListFact.withheldFor} if an offered address is withheld only until its cool-down ends. */
export const FOR_COOLDOWN = 'cool-down';

export interface ListFact {
  readonly source: FactSource;
  /** See {@link factKey}. */
  readonly key: string;
  readonly vm_id: string;
  readonly ip: string;
  readonly vrf: string;
  /** Undefined if no network, or more than one, may be meant. */
  readonly networkId: string | undefined;
  readonly isFloating?: boolean;
  /** The guest `runs` with the address, a file `has` the address, the VM `exists` at an unknown address, or it is `missing` from the list. */
  says: 'runs' | 'has' | 'exists' | 'missing';
  /** Where the pool had recorded the VM's address; see {@link recordedPlaceOf}. Once that changes, the fact only spares the address. */
  place: string | undefined;
  /** The number of the first list in an unbroken series that has said `runs`. A move or a release from the list's host breaks it. */
  since: number;
  /** What the history showed for an entry with these `times`. It saves the next list a search. */
  history?: { readonly times: string; ending: AddressEnding | undefined } | undefined;
  /** Why the pool cannot record what the fact says. There is no `reason` if another owner has the address: findings.ts describes that. */
  problem?: { readonly code: ErrorCode; readonly reason?: string } | undefined;
  /** Why the address has not been brought back. Unlike `problem`, which raises an alarm, the first list already sets it. */
  refusal?: ErrorCode | undefined;
  /** If the address is withheld, a key for the present or just released allocation that justifies it, or {@link FOR_COOLDOWN}; see withheld.ts. */
  withheldFor?: string | undefined;
  /** Whether the list's response had an alarm for it, which the next list then does not log again. */
  hasAlarmed?: boolean;
}

/** Returns the key that all facts about one VM at one address share. */
export function factKey(vrf: string, ip: string, vmId: string): string {
  // Unlike a template, `join` returns a flat string, which takes less memory.
  return [vrf, ip, foldVm(vmId)].join(' ');
}

export function factKeyOf({ network, allocation }: LocatedAllocation): string {
  return factKey(network.vrf, network.ipAt(allocation.offset), allocation.vm_id);
}

export function limitsKeyOf({ tenant, networks }: Scope): string {
  return JSON.stringify([tenant, [...(networks ?? [])]]);
}

/** Returns an allocation's host, together with the target of its migration. */
export function recordedPlaceOf(allocation: Allocation | undefined): string | undefined {
  if (!allocation) return undefined;
  const { host = '', migrating_to } = allocation.attributes;
  return migrating_to === undefined ? host : `${host} ${migrating_to}`;
}

export function ownerAt(network: Network | undefined, ip: string): Allocation | undefined {
  const offset = network?.offsetOf(ip);
  return offset === undefined ? undefined : network?.byOffset(offset);
}

/**
 * Returns the allocation that records a listed address for its VM. A floating address moves without its VMs' files, so it may have any
 * owner, unless a running guest has it as a fixed address.
 */
export function recordFor(
  network: Network | undefined,
  { vm_id, ip, says, isFloating }: Pick<ListFact, 'vm_id' | 'ip' | 'says' | 'isFloating'>,
): Allocation | undefined {
  const allocation = ownerAt(network, ip);
  if (!allocation || isSameVm(allocation.vm_id, vm_id) || isOfGuest(allocation, vm_id)) return allocation;
  return allocation.attributes.floating && (isFloating || says !== 'runs') ? allocation : undefined;
}

/** Whether an entry stands behind a fact, and not only the VM's ID. */
export function statesAddress(fact: ListFact | undefined): boolean {
  return fact?.says === 'runs' || fact?.says === 'has';
}

/** Whether a host's latest list says that a guest runs with a fixed address. A floating one is meant to leave a running guest. */
export function showsRunningGuest({ says, isFloating, source }: ListFact): boolean {
  return says === 'runs' && !isFloating && !source.isSuperseded;
}

/** Whether a fact keeps its address from other VMs; see withheld.ts. */
export function withholdsAddress(fact: ListFact): boolean {
  const { withheldFor, refusal, source } = fact;
  const mayWithhold = source.hasQuota ? refusal === 'address_taken' : refusal !== undefined;
  return withheldFor !== undefined || (mayWithhold && showsRunningGuest(fact));
}

/** Whether the host's previous list has said `runs` too. A single list may have been overtaken by a deletion or a migration. */
export function isRepeatedFact({ since, source }: ListFact): boolean {
  return since < source.number;
}

/**
 * Whether two facts that say `runs` show two guests. Each host must have said so again after both had begun, because a guest that has just
 * moved is still in the last list of its former host.
 */
export function showTwoGuests(a: ListFact, b: ListFact): boolean {
  return a.source.host !== b.source.host && Math.max(a.since, b.since) < Math.min(a.source.number, b.source.number);
}

/** Whether a fact is about a fixed address that is recorded for the list's own host, as nearly all facts on a healthy site are. */
export function isRoutineFact({ place, source, isFloating }: ListFact): boolean {
  return place === source.host && !source.isForeign && !isFloating;
}
