// Chooses the addresses that a forced start gets if the service does not grant it.
import type { AddressBook } from '../address-book.ts';
import { onlyGuarded } from '../entries.ts';
import { isLive, type ServedEntry, type VmRecord } from '../record.ts';
import { asRunningWithOnly } from '../transitions.ts';

/**
 * Returns the VM's recorded entries that are safe to serve: guarded, not taken away, not expired, and not used by another guest.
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

/** Returns the record as running, with only its {@link entriesOnRecord}. */
export function runningOnRecord(record: VmRecord, book: AddressBook, now: number): VmRecord {
  return asRunningWithOnly(record, entriesOnRecord(record, book, now));
}
