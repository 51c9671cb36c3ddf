/*
 * The server chooses the names of a hook's files, so that the list of names alone shows whether the pool has all their addresses:
 *
 *     VM_ID,IP,ALLOCATED_AT[,vrf=VRF][,boot=BOOT][,copy].json
 *
 * Hosts keep these files across upgrades, so later releases must read them too: see test/compatibility/hook.
 */
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { foldVm } from '../../base/uuid.ts';

/** What the name of a file says about its one address. */
export interface SavedAddress {
  /** The ID by which the hook knows the VM. */
  readonly vmId: string;
  readonly ip: string;
  /** In milliseconds since 1970. */
  readonly allocatedAt: number;
  /** See {@link shortVrf}. */
  readonly vrf: string;
  /** Set if a stop releases the address. No guest outlasts its host's boot, so the file counts only during that boot. */
  readonly boot?: string | undefined;
  /** Whether the file is a copy of the pool's record, and does not come from a start. */
  readonly isCopy?: boolean | undefined;
}

/** Ends the name of an empty file that stands for a release which the server has not confirmed. */
export const PENDING = '.pending';
/** Takes the place of {@link PENDING} if the VM has only stopped. A marker that names no address is for a stop that releases nothing. */
export const PENDING_STOP = `.stop${PENDING}`;

const NAME = /^([^,/]+),([\d.:a-f]+),(\d{1,15})(?:,vrf=([\w.-]+))?(?:,boot=(\w+))?(,copy)?\.json$/;

export function fileNameOf({ vmId, ip, allocatedAt, vrf, boot, isCopy }: SavedAddress): string {
  const parts = [foldVm(vmId), ip, allocatedAt];
  if (vrf !== DEFAULT_VRF) parts.push(`vrf=${shortVrf(vrf)}`);
  if (boot) parts.push(`boot=${boot}`);
  if (isCopy) parts.push('copy');
  return `${parts.join(',')}.json`;
}

/** Returns undefined for any other name, such as the `VM_ID,CHECKSUM.json` of release 1.2.0. */
export function parseFileName(name: string): SavedAddress | undefined {
  const [, vmId, ip, time, vrf = DEFAULT_VRF, boot, copy] = NAME.exec(name) ?? [];
  if (vmId === undefined || ip === undefined) return undefined;
  return { vmId, ip, allocatedAt: Number(time), vrf, boot, isCopy: copy !== undefined };
}

/** Returns the VM of a file or a marker, in the names of any release. */
export function vmOfFile(name: string): string {
  return name.split(',', 1).join();
}

/** A file name has at most 255 bytes, so it has only the beginning of a long VRF name. */
export function shortVrf(vrf: string): string {
  return vrf.slice(0, 32);
}

/** Returns as much of a kernel's boot ID as a file name has. */
export function shortBoot(bootId: string): string {
  return bootId.replaceAll(/\W/g, '').slice(0, 8);
}
