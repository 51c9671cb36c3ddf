// A machine is identified by hardware marks that are not stored on its disk, so a machine with a clone of that disk has different marks.

/** `KIND:HASH`, for example of the DMI UUID or of the MAC of a physical NIC. */
export const MACHINE_MARK = /^[a-z]{1,16}:[0-9a-f]{8,64}$/;

/**
 * Whether two lists of marks describe one machine. They must agree in each kind that both have, because some boards share a DMI UUID
 * and some management controllers share a MAC. One common mark of a kind is enough, so a NIC can be added or replaced.
 */
export function isSameMachine(a: readonly string[], b: readonly string[]): boolean {
  const kinds = a.map(kindOf).filter((kind) => b.some((mark) => kindOf(mark) === kind));
  return kinds.length > 0 && kinds.every((kind) => a.some((mark) => kindOf(mark) === kind && b.includes(mark)));
}

function kindOf(mark: string): string {
  return mark.slice(0, mark.indexOf(':'));
}
