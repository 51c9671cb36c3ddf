// What a join secret tells the new host about this service: where it is, and how to recognize it.
import { hash, X509Certificate } from 'node:crypto';
import type { Context } from 'koa';
import { isJoinUrl, isLoopbackUrl, type JoinSecret, pemCertificates } from '../api/join-secret.ts';
import { invalid, PoolError } from '../errors.ts';
import type { AppOptions } from './app-options.ts';

export type Directions = Pick<AppOptions, 'cluster' | 'advertiseUrl' | 'tls'>;

/** Keeps the secret short on a machine with many addresses. */
const MAX_URLS = 8;

/** @param urls the user's choice, one for each node @throws PoolError `invalid_request` */
export async function nodesFor(ctx: Context, directions: Directions, urls?: readonly string[]): Promise<string[][]> {
  if (urls) {
    const wrong = urls.find((url) => !isJoinUrl(url));
    if (wrong !== undefined)
      throw invalid('urls', `${JSON.stringify(wrong)} must be an https URL such as https://ippool.example.com:8080`);
    return distinct(urls).map((url) => [url]);
  }
  const members = (await directions.cluster?.registered()) ?? [];
  // A node that listens on all addresses is known by its ID, which is its host name by default.
  const advertised = members.map(({ node, url }) => url.replace(/\/\/(?:0\.0\.0\.0|\[::\])/, `//${node}`));
  const nodes = members.length > 1 ? distinct(advertised).map((url) => [url]) : [ownUrls(ctx, directions)];
  if (nodes.every((each) => each.length > 0 && each.every(isJoinUrl))) return nodes;
  const text =
    'The service has no https URL, so a new host could not check it: run ippool setup server, or start it with --tls-auto. ' +
    'Behind a TLS proxy, name the URL of the proxy (urls, or --url)';
  throw new PoolError('invalid_request', text, { field: 'urls' });
}

/** The service cannot know which of its names the new host can reach, so the host tries them all. */
function ownUrls({ host, socket }: Context, { advertiseUrl, tls }: Directions): string[] {
  if (advertiseUrl !== undefined) return distinct([advertiseUrl]);
  const [own] = certificatesIn(tls?.current.cert?.toString());
  if (!own) return [];
  const names = [...(own.subjectAltName ?? '').matchAll(/(?:^|, )(?:DNS|IP Address):([\w.:-]+)(?=,|$)/g)];
  const covered = names.map(
    ([, name = '']) => `${name.includes(':') ? `[${name}]` : name}:${String(socket.localPort)}`,
  );
  const urls = distinct([host, ...covered].map((each) => `https://${each}`));
  const remote = urls.filter((url) => !isLoopbackUrl(url));
  return (remote.length > 0 ? remote : urls).slice(0, MAX_URLS);
}

function distinct(urls: readonly string[]): string[] {
  return [...new Set(urls.filter((url) => URL.canParse(url)).map((url) => new URL(url).href.replace(/\/$/, '')))];
}

/**
 * A host trusts a CA instead of the service's own certificate, so that it survives a renewal.
 *
 * @param ca the user's choice, in PEM format
 * @throws PoolError `invalid_request`
 */
export function trustFor({ tls }: Directions, ca: string | undefined): Pick<JoinSecret, 'fingerprint' | 'ca'> {
  const root = certificatesIn(tls?.current.cert?.toString()).find((each) => each.verify(each.publicKey));
  if (ca === undefined) return root ? { fingerprint: hash('sha256', root.raw) } : {};
  const given = certificatesIn(ca);
  if (!given[0]) throw invalid('ca', 'it must contain a certificate in PEM format');
  const isPresented = given.every(({ raw }) => root?.raw.equals(raw));
  return { fingerprint: hash('sha256', given[0].raw), ...(!isPresented && { ca: given.join('') }) };
}

/** @returns nothing if a certificate is damaged */
function certificatesIn(pem = ''): X509Certificate[] {
  try {
    return pemCertificates(pem).map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}
