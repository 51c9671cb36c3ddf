import { isIP } from 'node:net';
import { join } from 'node:path';
import { isWildcardHost } from '../base/net/listen-host.ts';
import { setIn } from './environment.ts';

/** The settings of `--tls-auto`. */
export interface AutoTlsSettings {
  /** The folder of the CA. */
  readonly dir: string;
  /** The names and addresses from the operator's settings. */
  readonly names: readonly string[];
  readonly machineNames: readonly string[];
}

export const CA_FOLDER = 'tls';
export const CA_CERTIFICATE = 'ca.pem';
export const CA_KEY = 'ca.key';
/** The file in which `ippool setup server` publishes the CA's certificate, beside the settings. */
export const PUBLIC_CA = 'server-ca.pem';
/** The file in a node's data folder with the certificate and the key of its etcd member. */
export const MEMBER_CERTIFICATE = 'member.pem';
export const TLS_NAMES_RULE = 'must be host names or addresses without a port, separated by commas, or none';

/** Whether a certificate can contain this name or address. A mistyped address, such as 10.0.0.256, is not a name. */
export function isCertifiable(name: string): boolean {
  if (isIP(name) !== 0) return !isWildcardHost(name) && !name.includes('%');
  return name.length <= 253 && /^\w[\w-]{0,62}(?:\.\w[\w-]{0,62})*$/.test(name) && !/^[\d.]+$/.test(name);
}

export function parseTlsNames(text: string): string[] | undefined {
  if (text === 'none') return [];
  const names = text.split(',').map((name) => name.trim().toLowerCase().replace(/\.$/, ''));
  return names.every(isCertifiable) ? names : undefined;
}

/** The path of the CA's certificate for a server with these variables, or undefined if they do not turn on `--tls-auto`. */
export function autoCaIn(env: NodeJS.ProcessEnv): string | undefined {
  if (!/^(?:true|1|yes)$/i.test(env.IPPOOL_TLS_AUTO ?? '')) return undefined;
  const data = setIn(env, 'IPPOOL_DATA') ?? 'ippool-data';
  return join(setIn(env, 'IPPOOL_TLS_DIR') ?? join(data, CA_FOLDER), CA_CERTIFICATE);
}
