// Refuses a start that could bring back a guest with an address which is no longer its own.
import { PoolError } from '../errors.ts';
import type { AddressBook } from './address-book.ts';
import { isProtected, isSaved } from './memory.ts';
import type { Image, VmRecord } from './record.ts';
import { hasUnseenRun } from './unseen.ts';

/**
 * Call it before the service gives the VM any new address.
 *
 * @param macs the NICs of the guest that resumes
 * @throws PoolError `address_mismatch` if it is unknown which address one of them has
 */
export function refuseUnknownMemory(record: VmRecord, macs: readonly string[]): void {
  const { images, dhcp, lastRun } = record;
  const saved = images.filter(isSaved);
  // After an unseen run, the pool still has every address that the guest may need.
  const isTraced = saved.length > 0 || lastRun !== undefined || hasUnseenRun(record);
  const known = isTraced
    ? [...saved.flatMap(({ addresses }) => addresses), ...(lastRun ?? []), ...dhcp, ...record.unchecked]
    : [];
  const mac = macs.find((each) => !known.some((address) => (address.mac ?? each) === each));
  if (mac === undefined) return;
  const text =
    `This guest would resume with the address that ${mac} had when it was saved, but this host cannot tell which one that was. ` +
    'Discard the saved state, and boot the VM instead';
  throw new PoolError('address_mismatch', text, { mac });
}

/**
 * @param resumes whether the guest resumes from a saved state; undefined: the hook cannot tell. Any start may revert to a snapshot
 * @throws PoolError `address_mismatch` if an image has an address that may have gone to another VM
 */
export function refuseLostAddress(record: VmRecord, resumes: boolean | undefined, book: AddressBook): void {
  for (const image of record.images.filter((each) => resumes !== false || !isSaved(each))) {
    // The service tells a host nothing about a network that it no longer serves.
    const ip = image.addresses.find((address) => book.includes(address) && !isProtected(record, address))?.ip;
    if (ip !== undefined) throw new PoolError('address_mismatch', lostText(image, ip), { ip });
  }
}

function lostText(image: Image, ip: string): string {
  const lost = `${ip}, which no longer belongs to this VM`;
  return isSaved(image)
    ? `The saved guest would resume with ${lost}. Discard the saved state, and boot the VM instead`
    : `The memory in the snapshot ${JSON.stringify(image.name)} has ${lost}, and a revert looks like any other start. Delete that snapshot`;
}
