// Refuses a start that could bring back a guest with an address which is no longer its own.
import { PoolError } from '../../../base/errors.ts';
import type { AddressBook } from './address-book.ts';
import { isProtected, isSaved, needlessHolds } from './memory.ts';
import type { Image, VmRecord } from './record.ts';
import { hasUnseenRun } from './unseen.ts';

interface Resume {
  /** The MACs of the guest's NICs. */
  readonly macs: readonly string[];
  /** Whether the saved state may be in a user's file, which the hypervisor does not track. */
  readonly isFromFile: boolean;
  /** Asks the service whether the VM has kept every address that it has had. */
  readonly hasKeptAllAddresses: () => Promise<boolean>;
}

/**
 * Refuses to resume a saved guest if the agent cannot tell which addresses it has. Call it before the service gives the VM any new address.
 *
 * @throws PoolError `address_mismatch` if it is unknown which address a NIC of the guest has
 */
export async function refuseUnknownMemory(record: VmRecord, resume: Resume): Promise<void> {
  const { images, dhcp, lastRun = [], unchecked } = record;
  const saved = images.filter(isSaved).flatMap(({ addresses }) => addresses);
  const known = (await isTraced(record, resume)) ? [...saved, ...lastRun, ...dhcp, ...unchecked] : [];
  const mac = resume.macs.find((each) => !known.some((address) => (address.mac ?? each) === each));
  if (mac === undefined) return;
  const text =
    `This guest would resume with the address that ${mac} had when it was saved, but this host cannot tell which one that was. ` +
    'Discard the saved state, and boot the VM instead';
  throw new PoolError('address_mismatch', text, { mac });
}

/** Whether the record has every address that the saved guest may have. */
async function isTraced(record: VmRecord, { isFromFile, hasKeptAllAddresses }: Resume): Promise<boolean> {
  if (record.images.some(isSaved) || record.lastRun !== undefined) return true;
  if (!record.wasForgotten) {
    if (hasUnseenRun(record)) return true;
    // A VM that was deleted and restored looks as if it had never started. Only its history tells it from an imported one.
    const mayBeRestored = record.state === 'unknown' && record.dhcp.length > 0;
    if (!mayHaveMissedSave(record)) return mayBeRestored && (await hasKeptAllAddresses());
  }
  // A saved state that the hypervisor lists is safe, because the agent keeps its holds. The agent may have missed a user's file, so that is
  // safe only if the VM has never lost an address.
  return !isFromFile || (await hasKeptAllAddresses());
}

/**
 * Whether a guest may have arrived and been saved since the hypervisor was last inspected. This is false while a hold is about to be
 * confirmed, because the service would still count that address as kept.
 */
function mayHaveMissedSave(record: VmRecord): boolean {
  return record.unchecked.length > 0 && needlessHolds(record).length === 0;
}

/**
 * Refuses a start if the guest could wake up with an address that the VM has lost. Snapshots are always checked, because any start may be a
 * revert.
 *
 * @param resumes whether the guest resumes from a saved state, or undefined if the hook cannot tell
 * @throws PoolError `address_mismatch` if an image has an address that may have gone to another VM
 */
export function refuseLostAddress(record: VmRecord, resumes: boolean | undefined, book: AddressBook): void {
  for (const image of record.images.filter((each) => resumes !== false || !isSaved(each))) {
    // Skip addresses in networks that this host no longer serves. The service reports neither allocations nor holds for those networks, so
    // their addresses would look lost.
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
