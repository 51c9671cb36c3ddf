// Decides which addresses of a VM dnsmasq serves.
import type { DhcpEntry } from '../api/schemas/hosts.ts';
import { includes, isAllocated, isGuarded, isLive, type ServedEntry, type VmRecord } from './record.ts';

/** Returns the served entries that the pool has lost rather than taken away, for example after a backup was restored. */
export function lostOf({ view, dhcp, epoch, state, hasDeparted }: VmRecord): ServedEntry[] {
  // Once the guest has left, this host does not register it again, and so could never correct the backup.
  const hasLeft = hasDeparted === true && state !== 'incoming';
  // Whatever a backup says about the VM is outdated if the VM has started here since.
  const isOutdated = !hasLeft && view.awaited === 'this_host' && view.epoch !== undefined && view.epoch < epoch;
  const isLost = (entry: ServedEntry) =>
    (isOutdated && !entry.isTaken) || (!isAllocated(view, entry) && !includes(view.held, entry));
  return dhcp.filter((entry) => isGuarded(entry) && isLost(entry));
}

/** Whether an unguarded address has expired. No hold protects it, so it must be dropped even while the service is unreachable. */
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
  // A lost entry does not displace an address that the same NIC is already served in another network, which the guest may be using.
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

/** Returns the guarded entries that a record has gained, which the agent must not forget. Entries that no hold protects are omitted. */
export function addedOf({ dhcp }: VmRecord, before: VmRecord): ServedEntry[] {
  const isServed = (entry: DhcpEntry) => before.dhcp.some((each) => each.ip === entry.ip && competes(each, entry));
  return dhcp.filter((entry) => isGuarded(entry) && !isServed(entry));
}

export function withoutEntries(record: VmRecord, entries: readonly ServedEntry[]): VmRecord {
  return { ...record, dhcp: record.dhcp.filter((entry) => !entries.includes(entry)) };
}

/** Whether the VM has lost an address that an earlier record would still allow it to start with. */
export function hasLostSince(record: VmRecord, earlier: VmRecord): boolean {
  const isUsable = ({ dhcp, view }: VmRecord, entry: DhcpEntry) => includes(dhcp, entry) && isAllocated(view, entry);
  return earlier.dhcp.some((entry) => isGuarded(entry) && isUsable(earlier, entry) && !isUsable(record, entry));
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
 * The entries of the view that may be served. After a restore, another host may be using any address that this host does not serve
 * already, until all agents have reported. A running guest whose entries were lost with the cache is an exception, because it needs DHCP.
 */
function offeredBy(record: VmRecord): readonly DhcpEntry[] {
  const { view, dhcp, wasForgotten } = record;
  if (view.awaited === undefined || (wasForgotten && isLive(record) && dhcp.length === 0)) return view.dhcp;
  return view.dhcp.filter((entry) => dhcp.some((served) => served.ip === entry.ip && competes(served, entry)));
}

/** Whether two entries are for the same NIC and address family. DHCP gives a NIC only one address of each family. */
export function competes(a: DhcpEntry, b: DhcpEntry): boolean {
  return a.mac === b.mac && a.vrf === b.vrf && a.ip.includes(':') === b.ip.includes(':');
}
