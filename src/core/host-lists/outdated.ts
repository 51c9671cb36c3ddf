/*
 * Restored data also lacks releases. If a host has saved a later allocation of an address than the recorded one, the recorded one had ended
 * before the loss, because ippool never gives out an address twice. The same holds for a later address of the same NIC. Such a record is
 * released, so that the guest's address can come back without an operator.
 */
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { decideRelease } from '../pool/decide/release.ts';
import { ownerForHook } from '../pool/owner/declared-owner.ts';
import { listMayChange } from './compare.ts';
import { factKeyOf, ownerAt, recordFor, statesAddress } from './facts.ts';
import { changeInBatches, type LocatedEntry, type ReceivedList } from './list.ts';
import { isReleasedByAgent } from './other-programs.ts';

/** The cost of checking an entry; see {@link TimeSlicer.isDue}. */
const CHECK = 20;

interface Recovery {
  /** When the loss was noticed, in milliseconds since 1970. */
  readonly lostAt: number;
  /** Whether the host has a response for a VM that it has left out of the offer, because the pool has that address. */
  readonly hasOtherResponse: (foldedId: string) => boolean;
}

/** Releases the records that the list's entries outdate, as far as its token may. */
export async function releaseOutdated(list: ReceivedList, recovery: Recovery): Promise<void> {
  const outdated = new Map<string, LocatedAllocation>();
  const check = (located: LocatedEntry) => {
    for (const record of outdatedBy(list, located, recovery)) outdated.set(factKeyOf(record), record);
  };
  await new TimeSlicer().each(list.entries, check, CHECK);

  await changeInBatches(list, [...outdated.values()], (current, origin) => ({
    events: current.flatMap(({ network, allocation }) => decideRelease(network, allocation, 'outdated', origin)),
    result: [],
  }));
}

function outdatedBy(list: ReceivedList, { entry, fact }: LocatedEntry, recovery: Recovery): LocatedAllocation[] {
  const { allocatedAt = Infinity, isFloating, owner } = entry;
  const network = list.core.pool.find(fact.networkId ?? '');
  if (!network || isFloating || allocatedAt > recovery.lostAt || recordFor(network, fact)) return [];

  // The NIC's recorded address is left alone if its host has saved that too, as it has after `vm set --replace`.
  const ofNic = network.byOwner(ownerForHook(network, owner));
  const vmId = foldVm(owner.vm_id);
  const isListed = ofNic && statesAddress(list.facts.get(factKeyOf({ network, allocation: ofNic })));
  const isSaved = isListed === true || list.recorded.has(vmId) || recovery.hasOtherResponse(vmId);
  const isOnThisHost = ofNic?.attributes.host === list.source.host;

  return [ownerAt(network, fact.ip), isOnThisHost && !isSaved ? ofNic : undefined]
    .flatMap((allocation) => (allocation ? { network, allocation } : []))
    .filter((record) => record.allocation.allocated_at < allocatedAt && isReleasable(list, record));
}

function isReleasable(list: ReceivedList, record: LocatedAllocation): boolean {
  const { vm_id, size, attributes } = record.allocation;
  const isOneVm = vm_id !== '' && size === 1n && !attributes.floating;
  return isOneVm && listMayChange(list, record.allocation) && !isReleasedByAgent(list.agents, record);
}
