// Asks the history whether the pool has lost a listed address, or whether its VM has given it up.
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { IpAdopted, IpReleased } from '../pool/events/events.ts';
import { isPoolEvent } from '../pool/reducer.ts';
import { type AddressEnding, factKey } from './facts.ts';
import type { LocatedEntry, ReceivedList } from './list.ts';

/** Up to this many VMs are searched one by one, which lets the history skip most of its files. More share one pass. */
const FEW = 4;
/** How far a search overlaps the previous one, because the clocks of a cluster's nodes may differ. */
const OVERLAP_MS = 10 * MINUTE_MS;
/** The cost of reading an entry or an event; see {@link TimeSlicer.isDue}. */
const READ = 12;

type Loss = IpReleased | IpAdopted;

/** Sets the `history` of each entry's fact. It goes on from the previous list, so that a stale file costs only one long search. */
export async function findEndings(list: ReceivedList, entries: readonly LocatedEntry[]): Promise<void> {
  const slicer = new TimeSlicer();
  const open = new Map<string, LocatedEntry[]>();
  const vmIds = new Set<string>();
  let since = Infinity;
  for (const located of entries) {
    if (slicer.isDue(READ)) await slicer.pause();
    const { entry, fact } = located;
    const times = [entry.allocatedAt, entry.expiresAt, entry.isRunning].join();
    const previous = list.previous(fact.key);
    const known = previous?.history?.times === times ? previous : undefined;
    fact.history = { times, ending: known?.history?.ending };
    if (fact.history.ending) continue;

    // The key has no VRF, because the network may have moved to another since.
    const key = factKey('', fact.ip, fact.vm_id);
    const namesakes = open.get(key);
    if (namesakes) namesakes.push(located);
    else open.set(key, [located]);
    vmIds.add(fact.vm_id);
    since = Math.min(since, Math.max(startOf(located) ?? 0, known ? known.source.at - OVERLAP_MS : 0));
  }

  for await (const event of lossesOf(list, vmIds, since)) {
    if (slicer.isDue(READ)) await slicer.pause();
    const key = factKey('', event.ip, event.type === 'ip_adopted' ? event.from.vm_id : event.vm_id);
    const rest = open.get(key)?.filter((located) => !judge(located, event));
    if (rest?.length) open.set(key, rest);
    else open.delete(key);
    if (open.size === 0) return;
  }
}

/** Yields the events in which these VMs, and possibly others, have lost an address. Each VM's newest event comes first. */
async function* lossesOf(
  { core, scope }: ReceivedList,
  vmIds: ReadonlySet<string>,
  since: number,
): AsyncGenerator<Loss> {
  const within = core.visibility.within(scope);
  const query = { types: ['ip_released', 'ip_adopted'], since, ...(within && { within }) };
  const searches = vmIds.size > FEW ? [query] : [...vmIds].map((vm_id) => ({ ...query, vm_id }));

  for (const search of searches) {
    for await (const { event } of core.history.search(search)) {
      if (isPoolEvent(event) && (event.type === 'ip_released' || event.type === 'ip_adopted')) yield event;
    }
  }
}

/**
 * Returns the time from which the history matters to a file. Without such a time, only the VM's last loss of the address counts. That is
 * so for a running guest, whose host's clock is not trusted, and for a floating address, which comes and goes under one date.
 */
function startOf({ entry: { allocatedAt = Infinity, isRunning, isFloating }, fact }: LocatedEntry): number | undefined {
  return isRunning || isFloating || allocatedAt > fact.source.at + OVERLAP_MS ? undefined : allocatedAt;
}

/** Judges an entry by an event in which its VM has lost the address. Returns whether older events no longer matter. */
function judge(located: LocatedEntry, event: Loss): boolean {
  const { entry, fact } = located;
  const isVrfKnown = (entry.vrf ?? fact.networkId) !== undefined;
  const isSameAllocation = entry.allocatedAt !== undefined && entry.allocatedAt === event.allocated_at;
  const isSameNetwork = [entry.networkId, fact.networkId].includes(event.network);
  if (isVrfKnown && !isSameAllocation && !isSameNetwork && fact.vrf !== (event.vrf ?? DEFAULT_VRF)) return false;

  // A release in the very millisecond of an allocation may have ended the allocation before it.
  const start = startOf(located);
  if (start !== undefined && event.at <= start && event.allocated_at !== start) return true;

  const ending = endingOf(located, event);
  if (fact.history) fact.history.ending = ending;
  return ending !== undefined || start === undefined;
}

/** Returns undefined if the entry shows that the loss was a mistake. */
function endingOf({ entry, fact: { source } }: LocatedEntry, event: Loss): AddressEnding | undefined {
  if (event.type === 'ip_adopted') {
    // A failover does not replace the fixed address of another NIC. An entry without a date may merely have left out its NIC.
    const isOtherNic = !entry.isFloating && entry.allocatedAt !== undefined && entry.owner.nic !== event.from.nic;
    return event.floating && !isOtherNic ? 'replaced' : 'released';
  }

  if (event.reason === 'renumbered') return 'replaced';
  // A list shows that the VM exists after all. An offer does not, because a crashed VM leaves its file.
  if (event.reason === 'reconciled' && source.kind !== 'offer') return undefined;
  // Nobody has asked for that release (outdated.ts), so a host that has started the VM must learn of the conflict.
  if (event.reason === 'outdated' && !entry.isCopy) return undefined;
  if (event.reason !== 'expired') return 'released';

  // A restore can bring back a lease that has since been renewed, or been replaced by a later allocation.
  const { allocatedAt = 0, expiresAt } = entry;
  const isNewer =
    expiresAt === undefined
      ? allocatedAt > (event.allocated_at ?? Infinity)
      : expiresAt > source.at && expiresAt > (event.expires_at ?? 0);
  return isNewer ? undefined : 'released';
}
