const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i;

/** Whether the id of a VM is a UUID. The length comes first, because nearly all others fail it. */
export function isUuid(vm_id: string): boolean {
  return vm_id.length === 36 && UUID.test(vm_id);
}

/** Whether the id of a VM is a UUID with small letters and capitals; see {@link ./normalize.ts}. */
export function isInBothCases(vm_id: string): boolean {
  return vm_id.length === 36 && /[A-F]/.test(vm_id) && /[a-f]/.test(vm_id) && UUID.test(vm_id);
}

/** A text that is the same for all spellings of the id of a VM. */
export function foldVm(vm_id: string): string {
  return isUuid(vm_id) ? vm_id.toLowerCase() : vm_id;
}
