import { hash, randomBytes } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { hex32 } from '../net/hex.ts';

export const SECRET_PREFIX = 'ipp_';

/**
 * Generates the secret of a token: `ipp_`, 32 random bytes in base64url, and the CRC-32 of both in hexadecimal digits. Secret scanners can
 * find it in repositories and logs by its prefix, and rule out false matches by its checksum.
 */
export function newSecret(): string {
  const text = `${SECRET_PREFIX}${randomBytes(32).toString('base64url')}`;
  return text + hex32(crc32(text));
}

/** Generates the secret with which a webhook signs its messages, in the form of Standard Webhooks. */
export function newWebhookSecret(): string {
  return `whsec_${randomBytes(32).toString('base64')}`;
}

/** Generates a key that encrypts event IDs for a limited caller; see server/http/caller-ids.ts. */
export function newIdKey(): string {
  return randomBytes(16).toString('hex');
}

/** Returns the hash that is stored instead of a secret. Secrets are random, so a slow hash would add no protection. */
export function secretDigestOf(secret: string): string {
  return hash('sha256', secret);
}
