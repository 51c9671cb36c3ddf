import { KeyedHash } from '../collections/keyed-hash.ts';
import { hex32 } from '../net/hex.ts';

/** A hash of 64 bits, as 16 digits. Stored keys and ids are made of it, so it never changes. Not for secrets. */
export function digestOf(text: string): string {
  return hex32(new KeyedHash(1).of(text)) + hex32(new KeyedHash(2).of(text));
}
