/** The VRF (routing domain) of a network that was created without one. Events and allocation IDs omit this VRF's name. */
export const DEFAULT_VRF = 'default';

export const VRF_RULE = '1 to 64 letters, digits, and . _ -, starting and ending with a letter or digit';
/** The pattern of a VRF name. A name is safe in a URL, and has no `/`, which separates the VRF from the address in a paging cursor. */
export const VRF_PATTERN = '^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,62}[A-Za-z0-9])?$';

const NAME = new RegExp(VRF_PATTERN);

export function isVrfName(text: string): boolean {
  return NAME.test(text);
}

/** The order of VRFs in a list: `default` first, the others by name. */
export function compareVrfs(a: string, b: string): number {
  if (a === b) return 0;
  if (a === DEFAULT_VRF) return -1;
  return b === DEFAULT_VRF || a > b ? 1 : -1;
}
