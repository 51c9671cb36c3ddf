import { createPrivateKey, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { PoolError } from '../base/errors.ts';
import { WEAK_CERTIFICATE } from '../base/remedy.ts';

// Validates TLS files: the server's own, and those of --etcd-ca, --etcd-cert, and --etcd-key before the first connection to etcd.

/** A certificate, its key, and the CAs that verify the peer's certificate, in PEM format. */
export interface Tls {
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

/**
 * Checks that each file has the expected content, and that the files match each other and the endpoints.
 *
 * @param hosts the hosts at which the node's own etcd member is reached, which the certificate must cover; empty without a member
 * @throws PoolError `usage` that names the setting and the remedy
 */
export function checkedTls(
  { ca, cert, key }: { readonly [name in keyof Tls]: Buffer | undefined },
  endpoints: readonly string[] | undefined,
  hosts: readonly string[],
): Tls | undefined {
  if (!ca && !cert && !key) return undefined;
  const files: Tls = { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
  if (!endpoints) return files; // they are not used without etcd
  if ((cert === undefined) !== (key === undefined)) throw refused('etcd-cert', 'and --etcd-key must be set together');
  const clear = endpoints.find((url) => !url.startsWith('https:'));
  if (clear !== undefined) {
    const rule = `${clear} does not use TLS, which --etcd-ca, --etcd-cert, and --etcd-key require`;
    throw refused('etcd', `${rule}: use https://, or omit the files`);
  }
  if (ca) checkAuthorities(ca, 'etcd-ca');
  if (!cert || !key) return files;
  const own = checkedPair({ cert, key }, 'etcd-cert', 'etcd-key');
  const unnamed = hosts.find((host) => (isIP(host) ? own.checkIP(host) : own.checkHost(host)) === undefined);
  if (unnamed !== undefined) {
    const rule = `is not valid for ${unnamed}, the address of this node's etcd member`;
    throw refused('etcd-cert', `${rule}: create a certificate with this subject alternative name`);
  }
  return files;
}

/** @param setting the setting that names the file @throws PoolError `usage` */
export function checkAuthorities(ca: Buffer, setting: string): void {
  read(setting, 'must contain CA certificates in PEM format', () => new X509Certificate(ca));
}

/** Checks that a certificate and a key belong together, and that TLS accepts them. @throws PoolError `usage` that names one of the settings */
export function checkedPair(
  { cert, key }: { readonly cert: Buffer; readonly key: Buffer },
  certSetting: string,
  keySetting: string,
): X509Certificate {
  const own = read(certSetting, 'must contain a certificate in PEM format', () => new X509Certificate(cert));
  const secret = read(keySetting, 'must contain a key in PEM format, without a passphrase', () =>
    createPrivateKey(key),
  );
  if (!own.checkPrivateKey(secret)) {
    throw refused(keySetting, `does not match --${certSetting}: use the key of that certificate`);
  }

  try {
    // The module is loaded only here, so that a process without TLS uses less memory.
    process.getBuiltinModule('node:tls').createSecureContext({ cert, key });
  } catch (cause) {
    const { code = '', message } = cause as NodeJS.ErrnoException;
    const rule = /_TOO_(?:SMALL|WEAK)$/.test(code)
      ? `${WEAK_CERTIFICATE.problem}: ${WEAK_CERTIFICATE.remedy}`
      : `cannot be used for TLS (${message})`;
    throw refused(certSetting, rule, cause);
  }
  return own;
}

function read<T>(name: string, rule: string, parse: () => T): T {
  try {
    return parse();
  } catch (cause) {
    throw refused(name, rule, cause);
  }
}

export function refused(name: string, rule: string, cause?: unknown): PoolError {
  return new PoolError('usage', `--${name} ${rule}`, { field: name }, cause);
}
