/*
 * Protects the CA's key on its way to a new node. The root user of an existing node encrypts the key with a random password, which becomes
 * part of the invitation's secret and is never sent to the service. That user also signs the result with the CA's key, which proves to the
 * service that the caller can read that key.
 */
import { createPrivateKey, type KeyObject, sign, verify } from 'node:crypto';
import { decryptWithKey, encryptWithNewKey } from './encryption.ts';

/** Both values are in base64url. */
export interface SealedKey {
  readonly sealed_key: string;
  readonly signature: string;
}

/** @param key the CA's key in PEM format @param node the name of the invited node */
export function sealKey(key: string, node: string): SealedKey & { readonly password: string } {
  const { encrypted: sealed_key, key: password } = encryptWithNewKey(Buffer.from(key));
  const signature = sign('sha256', statementOf(node, sealed_key), createPrivateKey(key)).toString('base64url');
  return { sealed_key, signature, password };
}

/** @param authority the CA's public key */
export function isSealedBy(authority: KeyObject, node: string, { sealed_key, signature }: SealedKey): boolean {
  return verify('sha256', statementOf(node, sealed_key), authority, Buffer.from(signature, 'base64url'));
}

/** @returns the key in PEM format, or undefined if the password is wrong or the text has been changed */
export function unsealKey(sealedKey: string, password: string): string | undefined {
  return decryptWithKey(sealedKey, password)?.toString();
}

/** The prefix keeps the signature from being valid for anything else that the CA signs. */
function statementOf(node: string, sealedKey: string): Buffer {
  return Buffer.from(`ippool invitation\n${node}\n${sealedKey}`);
}
