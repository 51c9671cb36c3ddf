const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** Whether a VM ID is a UUID. The length is checked first, because that rules out nearly all other IDs. */
export function isUuid(vm_id: string): boolean {
  return vm_id.length === 36 && UUID.test(vm_id);
}

/** Whether a VM ID is a UUID in mixed case; see core/pool/owner/normalize.ts. */
export function isInBothCases(vm_id: string): boolean {
  return vm_id.length === 36 && /[A-F]/.test(vm_id) && /[a-f]/.test(vm_id) && UUID.test(vm_id);
}

/** Returns the canonical form of a VM ID: a UUID in lower case, and any other ID unchanged. */
export function foldVm(vm_id: string): string {
  return isUuid(vm_id) ? vm_id.toLowerCase() : vm_id;
}
