import { KeyedHash } from './keyed-hash.ts';
import { hex32 } from '../net/hex.ts';

/** Returns a 64-bit hash as 16 hex digits. Stored keys and IDs depend on it, so it must never change. Do not use it for secrets. */
export function shortDigestOf(text: string): string {
  return hex32(new KeyedHash(1).of(text)) + hex32(new KeyedHash(2).of(text));
}
