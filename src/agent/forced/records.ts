// What a forced start does to the record of a VM.
import type { AddressBook } from '../address-book.ts';
import { onlyGuarded } from '../entries.ts';
import { includes, isLive, type Place, type ServedEntry, type VmRecord } from '../record.ts';

/** How many forced starts of one VM wait for the service. Older ones are dropped. */
const MAX_UNREPORTED = 20;

/**
 * The entries that a forced start gets if the service does not grant it.
 *
 * @param now milliseconds since 1970
 */
export function entriesOnRecord(record: VmRecord, book: AddressBook, now: number): ServedEntry[] {
  return onlyGuarded(record).dhcp.filter((entry) => {
    const user = book.userOf(entry);
    const isUsed = user !== undefined && user.id !== record.id && isLive(user);
    const isExpired = entry.expires_at !== null && Date.parse(entry.expires_at) <= now;
    return !entry.isTaken && !isExpired && !isUsed;
  });
}

/** The VM running with only its {@link entriesOnRecord}. The view loses the others too, or the next change would serve them again. */
export function runningOnRecord(record: VmRecord, book: AddressBook, now: number): VmRecord {
  const dhcp = entriesOnRecord(record, book, now);
  const { view } = onlyGuarded(record);
  const isKept = (place: Place) => includes(dhcp, place) || !includes(view.dhcp, place);
  const nics = view.vm.nics.map((nic) => ({ ...nic, addresses: nic.addresses.filter(isKept) }));
  return {
    ...record,
    state: 'running',
    dhcp,
    view: { ...view, vm: { ...view.vm, nics }, dhcp: view.dhcp.filter(isKept) },
  };
}

/** Adds a start to those that the service has yet to learn of. @param at milliseconds since 1970 */
export function withForcedStart(record: VmRecord, at: number, macs: readonly string[]): VmRecord {
  const start = { at, macs, addresses: addressesInUse(record) };
  return { ...record, isForced: true, forcedStarts: [...(record.forcedStarts ?? []), start].slice(-MAX_UNREPORTED) };
}

/** The addresses that the running guest gets by DHCP, or may still have in its memory. */
export function addressesInUse({ dhcp, retired }: VmRecord): Place[] {
  return [...dhcp, ...retired.filter((place) => !includes(dhcp, place))].map(({ vrf, ip }) => ({ vrf, ip }));
}
