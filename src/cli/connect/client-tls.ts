import { readFileSync } from 'node:fs';
import type { ClientTls } from '../../client/node-fetch.ts';
import { autoCaIn } from '../../config/auto-tls.ts';
import { setIn, variableOf } from '../../config/environment.ts';
import type { Raw } from '../../config/setting-values.ts';
import { PoolError } from '../../base/errors.ts';
import type { SavedLogin } from './login.ts';

interface Pem {
  readonly path: string;
  readonly content: Buffer;
}

/**
 * Returns the TLS options from --cacert, --cert, and --key, from their variables, or else from the login. If the user names neither a CA
 * nor a server, the server's own variables are also read. With IPPOOL_TLS_CERT, exactly that certificate is trusted, without a check of its
 * names. With IPPOOL_TLS_AUTO, the service's own CA is trusted, unless the login has a CA.
 *
 * @param login the saved login, which must belong to this server
 *
 * @throws PoolError `usage`
 */
export function clientTls(flags: Raw, env: NodeJS.ProcessEnv, login?: SavedLogin): ClientTls {
  const [ca, ...given] = ['cacert', 'cert', 'key'].map((name) => fileOf(name, flags, env));
  const [cert, key] = given.some(Boolean) || !login ? given : savedPair(login);
  if ((cert === undefined) !== (key === undefined)) {
    throw new PoolError('usage', '--cert and --key must be set together', { field: '--cert' });
  }
  const trusting = (path: string | undefined, options: ClientTls): ClientTls => ({
    ...(cert && key && { cert: cert.content, key: key.content }),
    files: { ca: path, cert: cert?.path, key: key?.path },
    trustRemedy: 'pass its CA certificate with --cacert or IPPOOL_CACERT',
    ...options,
  });
  if (ca) return trusting(ca.path, { ca: ca.content });
  const isNamed = flags.server !== undefined || setIn(env, 'IPPOOL_SERVER') !== undefined;
  const own = isNamed ? undefined : setIn(env, 'IPPOOL_TLS_CERT');
  if (own !== undefined) {
    const pinned = firstCertificate(readPem('IPPOOL_TLS_CERT', own));
    return trusting(own, { ca: pinned, allowPartialTrustChain: true, checkServerIdentity: () => undefined });
  }
  const autoCa = isNamed || login?.ca !== undefined ? undefined : autoCaIn(env);
  if (autoCa !== undefined) return trusting(autoCa, { ca: readPem('IPPOOL_TLS_AUTO: the CA', autoCa).content });
  if (login?.ca === undefined) return trusting(undefined, {});
  return trusting(login.path, { ca: login.ca, trustRemedy: 'if the service has a new CA, run ippool login again' });
}

function fileOf(name: string, flags: Raw, env: NodeJS.ProcessEnv): Pem | undefined {
  const variable = variableOf(name);
  const [path, source] = flags[name] === undefined ? [setIn(env, variable), variable] : [flags[name], `--${name}`];
  return path === undefined ? undefined : readPem(source, String(path));
}

function savedPair({ path, cert_file, key_file }: SavedLogin): (Pem | undefined)[] {
  return [cert_file, key_file].map((file) => (file === undefined ? undefined : readPem(`${path}:`, file)));
}

function readPem(source: string, path: string): Pem {
  try {
    return { path, content: readFileSync(path) };
  } catch (cause) {
    throw pemError(source, path, cause);
  }
}

/** Returns the first certificate of a PEM file. The CAs after it must not be trusted, because they also sign other certificates. */
function firstCertificate({ path, content }: Pem): string {
  // Load node:crypto on demand: few commands get here, and a static import would load it for all of them.
  const { X509Certificate } = process.getBuiltinModule('node:crypto');
  try {
    return new X509Certificate(content).toString();
  } catch (cause) {
    throw pemError('IPPOOL_TLS_CERT', path, cause);
  }
}

function pemError(source: string, path: string, cause: unknown): PoolError {
  const rule = `${JSON.stringify(path)} must be a readable file in PEM format`;
  return new PoolError('usage', `${source} ${rule}`, { field: source }, cause);
}
