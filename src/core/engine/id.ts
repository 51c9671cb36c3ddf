/** Makes an ID from a prefix and eight random base-36 digits, such as `net-4f0k2m9z`. @param random uniform in [0, 1) */
export function newId(kind: string, random: () => number): string {
  const digits = Array.from({ length: 8 }, () => Math.floor(random() * 36).toString(36));
  return `${kind}-${digits.join('')}`;
}

/** Makes a UUID of version 4. Not for secrets. @param random uniform in [0, 1) */
export function newUuid(random: () => number): string {
  const digit = (first: number, count: number) => (first + Math.floor(random() * count)).toString(16);
  return 'xxxxxxxx-xxxx-4xxx-yxxx-xxxxxxxxxxxx'.replace(/[xy]/g, (place) =>
    place === 'x' ? digit(0, 16) : digit(8, 4),
  );
}

/**
 * Returns a deterministic generator of numbers in [0, 1), seeded with a text, as a source for {@link newId}. Its two 32-bit states (FNV-1a,
 * mixed as in MurmurHash3) hold more bits than an ID does. Do not use it for secrets.
 */
export function numbersFrom(text: string): () => number {
  const states = [0x811c9dc5, 0x9747b28c].map((start) => {
    return Array.from(text).reduce((state, char) => Math.imul(state ^ (char.codePointAt(0) ?? 0), 0x01000193), start);
  });
  let count = 0;
  return () => {
    let mixed = (states[count & 1] ?? 0) + Math.imul(++count, 0x9e3779b9);
    mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
    return ((mixed ^ (mixed >>> 16)) >>> 0) / 2 ** 32;
  };
}
