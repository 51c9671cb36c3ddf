import { createSecretKey, type KeyObject } from 'node:crypto';
import { PoolError } from '../../../base/errors.ts';

export interface Key {
  readonly name: string;
  /** Such as hmac-sha256. */
  readonly algorithm: string;
  /** The secret as a KeyObject, which does not reveal its bytes when it is logged. */
  readonly secret: KeyObject;
}

/**
 * Reads a key in the form that BIND's tsig-keygen writes. No error quotes the text, which may be a secret of any kind.
 *
 * @throws PoolError `usage`
 */
export function parseKey(text: string, path: string): Key {
  const refusal = (cause: string) =>
    new PoolError('usage', `--dns-key-file ${path} ${cause}. Create a key with: tsig-keygen -a hmac-sha256 ippool`, {
      field: '--dns-key-file',
    });
  // Remove comments, but skip quoted text, because Base64 may contain `//`.
  const bare = text.replaceAll(/("[^"]*")|(?:#|\/\/).*|\/\*[^]*?\*\//g, '$1');
  const keys = [...bare.matchAll(/\bkey\s+"?((?:[\w-]{1,63}\.){0,8}[\w-]{1,63})\.?"?\s*\{([^}]*)\}/g)];
  if (keys.length > 1) throw refusal(`has ${keys.length} keys instead of one`);
  const [, name, body = ''] = keys[0] ?? [];
  const secret = /\bsecret\s+"([A-Za-z\d+/\s]{2,}={0,2})"\s*;/.exec(body)?.[1];
  if (name === undefined || secret === undefined) throw refusal('is not a BIND key file with a Base64 secret');
  const algorithm = /\balgorithm\s+"?(hmac-sha(?:1|224|256|384|512))"?\s*;/i.exec(body)?.[1];
  if (algorithm === undefined) throw refusal('needs the algorithm hmac-sha1, -sha224, -sha256, -sha384, or -sha512');
  return { name: name.toLowerCase(), algorithm: algorithm.toLowerCase(), secret: createSecretKey(secret, 'base64') };
}
