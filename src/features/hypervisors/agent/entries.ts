// Decides which addresses of a VM dnsmasq serves.
import type { DhcpEntry } from '../../../api/schemas/hosts.ts';
import { includes, isAllocated, isGuarded, isLive, ranHereLast, type ServedEntry, type VmRecord } from './record.ts';

/**
 * Returns the entries that dnsmasq serves but the pool has forgotten, for example after a backup was restored. An address that the pool has
 * taken away on purpose has a hold, and does not count as lost.
 */
export function lostOf({ view, dhcp, epoch, state, hasDeparted }: VmRecord): ServedEntry[] {
  // A guest that has left is not registered again by this host, so in that case the backup's view of the VM is accepted as current.
  const hasLeft = hasDeparted === true && state !== 'incoming';
  // Whatever a backup says about the VM is outdated if the VM has started here since.
  const isOutdated = !hasLeft && view.awaited === 'this_host' && view.epoch !== undefined && view.epoch < epoch;
  const isLost = (entry: ServedEntry) =>
    (isOutdated && !entry.isTaken) || (!isAllocated(view, entry) && !includes(view.held, entry));
  return dhcp.filter((entry) => isGuarded(entry) && isLost(entry));
}

/**
 * Whether an address has expired and is not guarded (see {@link isGuarded}). No hold protects it, so it must be dropped even while the
 * service is unreachable.
 */
export function isOver(entry: DhcpEntry, now: number): boolean {
  return !isGuarded(entry) && entry.expires_at !== null && Date.parse(entry.expires_at) <= now;
}

/**
 * Recomputes the entries that dnsmasq serves for a VM.
 *
 * @param now milliseconds since 1970
 * @param isGivenUp whether a lost entry counts as taken away; otherwise it stays, so that it can be registered again
 */
export function withEntries(
  record: VmRecord,
  now: number,
  isGivenUp: (lost: DhcpEntry) => boolean = () => false,
): VmRecord {
  const { state, view, news } = record;
  const offered = offeredBy(record);
  const lost = lostOf(record).filter((entry) => !isGivenUp(entry));
  const isTaken = (entry: DhcpEntry) =>
    (isGuarded(entry) || includes(view.held, entry)) && !isAllocated(view, entry) && !lost.includes(entry);
  const taken = isLive(record) ? record.dhcp.filter(isTaken) : [];
  // A lost entry normally wins against the pool's entry for the same NIC and address family. The exception is an entry in another network
  // that dnsmasq already serves, because the guest may be using that address.
  const givesWay = (entry: DhcpEntry, other: DhcpEntry) =>
    competes(entry, other) && (entry.network === other.network || !includes(record.dhcp, entry));
  const dhcp = [
    ...lost,
    ...taken
      .filter((entry) => !offered.some((other) => competes(entry, other)))
      .map((entry): ServedEntry => ({ ...entry, name: null, isTaken: true })),
    ...offered.filter((entry) => !lost.some((other) => givesWay(entry, other))),
  ];
  const isWanted = (entry: DhcpEntry) =>
    state !== 'deleted' && !news.removedMacs?.includes(entry.mac) && !isOver(entry, now);
  return { ...record, dhcp: dhcp.filter(isWanted) };
}

/**
 * Returns the guarded DHCP entries (see {@link isGuarded}) that the record has and `before` lacks. They must be saved to disk before
 * dnsmasq serves them.
 */
export function addedOf({ dhcp }: VmRecord, before: VmRecord): ServedEntry[] {
  const isServed = (entry: DhcpEntry) => before.dhcp.some((each) => each.ip === entry.ip && competes(each, entry));
  return dhcp.filter((entry) => isGuarded(entry) && !isServed(entry));
}

export function withoutEntries(record: VmRecord, entries: readonly ServedEntry[]): VmRecord {
  return { ...record, dhcp: record.dhcp.filter((entry) => !entries.includes(entry)) };
}

/** Whether `earlier` would let the VM start from the cache with an address that the VM no longer has in `record`. */
export function hasLostSince(record: VmRecord, earlier: VmRecord): boolean {
  const isUsable = ({ dhcp, view }: VmRecord, entry: DhcpEntry) => includes(dhcp, entry) && isAllocated(view, entry);
  return earlier.dhcp.some((entry) => isGuarded(entry) && isUsable(earlier, entry) && !isUsable(record, entry));
}

/** Returns the entries with which a VM may start without the service, or undefined if it may not start without it at all. */
export function cachedEntriesOf(
  record: VmRecord,
  host: string,
  ownership: { readonly isForeign: boolean },
): ServedEntry[] | undefined {
  if (ownership.isForeign || !ranHereLast(record, host)) return undefined;
  const { view, dhcp } = onlyGuarded(record);
  return dhcp.filter((entry) => isAllocated(view, entry));
}

/** Keeps only the addresses that a hold would protect. The others may have gone to another VM without the agent's knowledge. */
export function onlyGuarded(record: VmRecord): VmRecord {
  const { view } = record;
  const isSafe = (address: (typeof view.vm.nics)[number]['addresses'][number]) => {
    const entry = view.dhcp.find((each) => includes([each], address));
    return entry ? isGuarded(entry) : !address.floating && address.expires_at === null;
  };
  const nics = view.vm.nics.map((nic) => ({ ...nic, addresses: nic.addresses.filter(isSafe) }));
  return {
    ...record,
    view: { ...view, vm: { ...view.vm, nics }, dhcp: view.dhcp.filter(isGuarded) },
    dhcp: record.dhcp.filter(isGuarded),
  };
}

/**
 * Returns the entries from the service's view that dnsmasq may serve. After a restore, and until all agents have reported, these are only
 * the entries that it already serves, because another host may be using any other address. A running guest whose entries were lost with the
 * cache gets all of them, because it needs DHCP.
 */
function offeredBy(record: VmRecord): readonly DhcpEntry[] {
  const { view, dhcp, wasForgotten } = record;
  if (view.awaited === undefined || (wasForgotten && isLive(record) && dhcp.length === 0)) return view.dhcp;
  return view.dhcp.filter((entry) => dhcp.some((served) => served.ip === entry.ip && competes(served, entry)));
}

/** Whether two entries are for the same NIC and address family. DHCP gives a NIC only one address of each family. */
export function competes(a: DhcpEntry, b: Pick<DhcpEntry, 'vrf' | 'ip' | 'mac'>): boolean {
  return a.mac === b.mac && a.vrf === b.vrf && a.ip.includes(':') === b.ip.includes(':');
}
