import { readFileSync } from 'node:fs';
import type { ClientTls } from '../../client/node-fetch.ts';
import { setIn } from '../../config/environment.ts';
import type { Raw } from '../../config/setting-values.ts';
import { PoolError } from '../../errors.ts';

/**
 * What --cacert, --cert, and --key, or their variables, say about TLS. A command that finds the server by the variables of that
 * server trusts exactly its certificate, whatever names that has.
 *
 * @throws PoolError `usage`
 */
export function clientTls(flags: Raw, env: NodeJS.ProcessEnv): ClientTls {
  const [ca, cert, key] = ['cacert', 'cert', 'key'].map((name) => fileOf(name, flags, env));
  if ((cert === undefined) !== (key === undefined)) {
    throw new PoolError('usage', '--cert and --key must be set together', { field: '--cert' });
  }
  const isNamed = flags.server !== undefined || setIn(env, 'IPPOOL_SERVER') !== undefined;
  const own = isNamed || ca ? undefined : setIn(env, 'IPPOOL_TLS_CERT');
  return {
    ...(ca && { ca }),
    ...(cert && { cert }),
    ...(key && { key }),
    ...(own !== undefined && {
      ca: firstCertificate(readPem('IPPOOL_TLS_CERT', own)),
      allowPartialTrustChain: true,
      checkServerIdentity: () => undefined,
    }),
  };
}

function fileOf(name: string, flags: Raw, env: NodeJS.ProcessEnv): Buffer | undefined {
  const variable = `IPPOOL_${name.toUpperCase()}`;
  const [path, source] = flags[name] === undefined ? [setIn(env, variable), variable] : [flags[name], `--${name}`];
  return path === undefined ? undefined : readPem(source, String(path));
}

function readPem(source: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (cause) {
    const rule = `${JSON.stringify(path)} must be a readable file in PEM format`;
    throw new PoolError('usage', `${source} ${rule}`, { field: source }, cause);
  }
}

/** Without the authorities that may follow it: those sign certificates of others too. */
function firstCertificate(pem: Buffer): string {
  // Not imported: few commands get here, and every one would load it.
  const { X509Certificate } = process.getBuiltinModule('node:crypto');
  return new X509Certificate(pem).toString();
}
