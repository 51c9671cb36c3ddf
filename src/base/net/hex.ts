const BYTES: readonly string[] = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

/**
 * Formats a number (0 to 2^32 - 1) as eight hexadecimal digits. It uses a table of bytes, because `toString(16)` is several times
 * slower above 2^31.
 */
export function hex32(value: number): string {
  return `${byteText(value >>> 24)}${byteText(value >>> 16)}${byteText(value >>> 8)}${byteText(value)}`;
}

function byteText(value: number): string {
  return BYTES[value & 0xff] ?? '';
}
