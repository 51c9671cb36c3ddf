import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';

const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;

/** Encrypts data with a new random key. Both results are in base64url. */
export function encryptWithNewKey(data: Buffer): { readonly encrypted: string; readonly key: string } {
  const key = randomBytes(KEY_BYTES);
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce);
  const encrypted = Buffer.concat([nonce, cipher.update(data), cipher.final(), cipher.getAuthTag()]);
  return { encrypted: encrypted.toString('base64url'), key: key.toString('base64url') };
}

/** Reverses {@link encryptWithNewKey}. Returns undefined if the key is wrong or the text has been changed. */
export function decryptWithKey(encrypted: string, key: string): Buffer | undefined {
  const bytes = Buffer.from(encrypted, 'base64url');
  try {
    const decipher = createDecipheriv(CIPHER, Buffer.from(key, 'base64url'), bytes.subarray(0, NONCE_BYTES), {
      authTagLength: TAG_BYTES,
    });
    decipher.setAuthTag(bytes.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
  } catch {
    return undefined;
  }
}
