/*
 * The ID of a guest. A VM has the UUID in `smbios1`. A container has no UUID, and a VM loses its own if `smbios1` is set without one. Such
 * a guest keeps the ID on record while its VMID and one of its MACs stay. Without a record, its ID is derived from its first MAC, which
 * migrations and backups keep, and which a clone or a new guest does not have.
 */
import { createHash } from 'node:crypto';

/** A guest as a record or an offer remembers it. */
export interface GuestIdentity {
  readonly id: string;
  readonly vmid: string;
  readonly macs: readonly string[];
}

/** Derives a guest's ID from a MAC, as a UUID of version 8 (RFC 9562). All nodes and releases must derive the same ID. */
export function idFromMac(mac: string): string {
  const hash = createHash('sha256').update(`proxmox ${mac}`).digest('hex');
  return hash.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-8$3-8$4-$5');
}

/**
 * Returns the ID of a guest without a UUID: a known ID that shares a MAC with the guest, or else the ID derived from its first MAC.
 *
 * @param known the identities with its VMID
 */
export function idOnRecord(guest: Omit<GuestIdentity, 'vmid'>, known: readonly GuestIdentity[]): string {
  const ids = known.filter(({ macs }) => macs.some((mac) => guest.macs.includes(mac))).map(({ id }) => id);
  return ids.includes(guest.id) ? guest.id : (ids[0] ?? guest.id);
}
