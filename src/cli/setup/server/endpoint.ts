// How the programs of this machine reach its service.
import type { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { isWildcardHost, serviceUrlOf } from '../../../base/net/listen-host.ts';
import { Client } from '../../../client/client.ts';
import { nodeFetch } from '../../../client/node-fetch.ts';
import { CA_CERTIFICATE, isCertifiable, PUBLIC_CA } from '../../../config/auto-tls.ts';
import type { Config } from '../../../config/config.ts';
import { isLoopback } from '../../../config/setting-parsers.ts';
import { readOwnAddresses } from '../../../base/linux/own-addresses.ts';
import { certificatesIn } from '../../../base/process/certificates.ts';
import { flagError } from '../../parse/input.ts';
import { readTextIfExists, SETTINGS_FOLDER } from '../files.ts';
import { CA_PATH } from '../service.ts';
import { setupRefusal } from '../steps.ts';
import { withoutBrackets } from '../../../base/net/host-name.ts';

/** A copy of the CA's certificate that every user can read. */
export const PUBLIC_CA_PATH = join(SETTINGS_FOLDER, PUBLIC_CA);
export const LOOPBACK = '127.0.0.1';
export const ENDPOINT_TIMEOUT_MS = 30_000;

export interface ServiceEndpoint {
  readonly url: string;
  /** Returns the CA's certificate. There is none for HTTP, for a public CA, and before the service has created its CA. */
  readonly ca: () => string | undefined;
}

/**
 * Returns the URL and the CA with which local programs reach the service.
 *
 * @param givenCa the certificate from `--cacert`
 *
 * @throws PoolError if clients would not accept the user's certificate
 */
export async function serviceEndpointOf(config: Config, givenCa?: string): Promise<ServiceEndpoint> {
  const { tls, host, port } = config;
  const chain = certificatesIn(tls?.current.cert?.toString());
  const [leaf] = chain;
  if (!leaf) return { url: serviceUrlOf(tls ? 'https' : 'http', host, port), ca: () => autoCaOf(config) };
  if (Date.parse(leaf.validTo) < Date.now()) {
    throw setupRefusal(`The certificate in IPPOOL_TLS_CERT expired on ${leaf.validTo}. Renew it first`);
  }
  const ca = authorityOf(chain, givenCa);
  return { url: serviceUrlOf('https', await localNameOf(leaf, config), port), ca: () => ca };
}

export function autoCaOf({ autoTls }: Config): string | undefined {
  return autoTls && readTextIfExists(join(autoTls.dir, CA_CERTIFICATE));
}

export async function answersAt({ url, ca }: ServiceEndpoint): Promise<boolean> {
  const client = new Client({ server: url, fetch: nodeFetch(undefined, { ca: ca() }), timeout: ENDPOINT_TIMEOUT_MS });
  return client.health().then(
    () => true,
    () => false,
  );
}

/** Whether a URL leads to this port of this machine. */
export async function isThisService(url: string, port: number): Promise<boolean> {
  const parsed = URL.parse(url);
  if (!parsed) return false;

  const defaultPort = parsed.protocol === 'https:' ? 443 : 80;
  return Number(parsed.port || defaultPort) === port && leadsHere(urlHostnameOf(url));
}

export function urlHostnameOf(url: string): string {
  return withoutBrackets(new URL(url).hostname);
}

/** Whether a name or an address leads to a service of this machine that listens on `host`. */
async function leadsHere(name: string, host = '::'): Promise<boolean> {
  const resolve = async (text: string) =>
    (await lookup(text, { all: true }).catch(() => [])).map(({ address }) => address);
  const own = isWildcardHost(host) ? readOwnAddresses().map(({ ip }) => ip) : await resolve(host);
  return (await resolve(name)).some(
    (address) => own.includes(address) || (isWildcardHost(host) && isLoopback(address)),
  );
}

/** The names and addresses in a certificate, without wildcards. */
export function certificateNames({ subjectAltName = '' }: X509Certificate): string[] {
  return subjectAltName
    .split(', ')
    .map((entry) => entry.replace(/^(?:DNS|IP Address):/, ''))
    .filter(isCertifiable);
}

export function covers(certificate: X509Certificate, name: string): boolean {
  return (isIP(name) ? certificate.checkIP(name) : certificate.checkHost(name)) !== undefined;
}

async function localNameOf(leaf: X509Certificate, { host, allowedHosts }: Config): Promise<string> {
  const names = [LOOPBACK, 'localhost', ...certificateNames(leaf), ...allowedHosts].filter(
    (name) => isCertifiable(name) && covers(leaf, name),
  );
  for (const name of names) if (await leadsHere(name, host)) return name;
  const name = names.find((each) => !isIP(each));
  const remedy = name
    ? `Add this line to /etc/hosts: ${isWildcardHost(host) ? LOOPBACK : host} ${name}`
    : 'Name the service with ippool setup server --name NAME';
  throw setupRefusal(`The certificate in IPPOOL_TLS_CERT has no name that leads to the service on ${host}. ${remedy}`);
}

function authorityOf(chain: readonly X509Certificate[], givenCa: string | undefined): string | undefined {
  const hasSigned = (pem: string | undefined) => leadsToRoot(chain, certificatesIn(pem));
  if (givenCa !== undefined) {
    if (hasSigned(givenCa)) return givenCa;
    throw flagError(
      'cacert',
      'must contain the root CA of IPPOOL_TLS_CERT, and any intermediate CA that is not in that file',
    );
  }
  const selfSigned = chain.find(({ issuer, subject }) => issuer === subject)?.toString();
  const known = [readTextIfExists(PUBLIC_CA_PATH), readTextIfExists(CA_PATH), selfSigned].find(hasSigned);
  if (known !== undefined || rootCertificates.some(hasSigned)) return known;
  throw flagError('cacert', 'is missing: pass the certificate of the private CA that has signed IPPOOL_TLS_CERT');
}

/** Clients accept a certificate only if its issuers lead to a self-signed certificate that they trust. */
function leadsToRoot(chain: readonly X509Certificate[], trusted: readonly X509Certificate[]): boolean {
  const reached = new Set(chain.slice(0, 1));
  for (const each of reached) {
    for (const ca of [...chain, ...trusted]) {
      if (each.issuer === ca.subject && each.verify(ca.publicKey)) reached.add(ca);
    }
  }
  return trusted.some((ca) => reached.has(ca) && ca.issuer === ca.subject);
}
