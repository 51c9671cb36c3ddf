// Computes the parts of a join secret that tell the new host where this service is and how to verify its certificate.
import { hash, type X509Certificate } from 'node:crypto';
import type { Context } from 'koa';
import { isJoinUrl, isLoopbackUrl, type JoinSecret } from '../../api/joining/join-secret.ts';
import { invalid, PoolError } from '../../base/errors.ts';
import { certificatesIn } from '../../base/process/certificates.ts';
import { parseAddress } from '../../base/net/address.ts';
import { type Cidr, contains } from '../../base/net/cidr.ts';
import type { ClusterOverview } from '../../features/cluster/members/cluster.ts';
import type { AppOptions } from './app-options.ts';

type LiveNode = NonNullable<ClusterOverview['nodes']>[number];

export type Directions = Pick<AppOptions, 'cluster' | 'advertiseUrl' | 'isLoopbackOnly' | 'tls'>;

/** Keeps the secret short on a machine with many addresses. */
const MAX_URLS = 8;
/** A node publishes more URLs than a secret holds, because it cannot know which networks a future host will be attached to. */
const MAX_PUBLISHED_URLS = 256;
const ANY_ADDRESS = /\/\/(?:0\.0\.0\.0|\[::\])/;

/** Returns the URLs and the CA fingerprint that a node publishes, so that any other node can direct a joining host to it. */
export function joinFacts({ tls }: Pick<Directions, 'tls'>, url: string): Pick<LiveNode, 'urls' | 'authority'> {
  if (!tls) return {};
  const key = presentedRootOf(tls)?.publicKey.export({ type: 'spki', format: 'der' });
  const urls = ANY_ADDRESS.test(url) && coveredUrls(tls, new URL(url).port).filter((each) => !isLoopbackUrl(each));
  return { ...(urls && { urls: urls.slice(0, MAX_PUBLISHED_URLS) }), ...(key && { authority: hash('sha256', key) }) };
}

/**
 * Returns the candidate URLs of each node, for a join secret.
 *
 * @param urls the URLs that the user has chosen, one for each node
 * @throws PoolError `invalid_request`
 */
export async function nodesFor(ctx: Context, directions: Directions, urls?: readonly string[]): Promise<string[][]> {
  if (urls) {
    const wrong = urls.find((url) => !isJoinUrl(url));
    if (wrong !== undefined) {
      throw invalid('urls', `${JSON.stringify(wrong)} must be an https URL such as https://ippool.example.com:8080`);
    }
    return distinct(urls).map((url) => [url]);
  }
  const members = (await directions.cluster?.registered()) ?? [];
  requireOneAuthority(members);
  const nodes = members.length > 1 ? clusterUrls(members) : [ownUrls(ctx, directions)];
  if (nodes.every((each) => each.length > 0 && each.every(isJoinUrl))) return nodes;
  const text =
    'The service has no https URL, so a new host could not check it: run ippool setup server, or start it with --tls-auto. ' +
    'Behind a TLS proxy, name the URL of the proxy (urls, or --url)';
  throw new PoolError('invalid_request', text, { field: 'urls' });
}

/** Selects the URLs of a node that a host should try. Addresses in the host's own networks come first, as it most likely reaches them. */
export function bestUrls(urls: readonly string[], networks: readonly { readonly cidr: Cidr }[]): string[] {
  const near = urls.filter((url) => {
    const address = parseAddress(new URL(url).hostname.replaceAll(/^\[|\]$/g, ''));
    return address && networks.some(({ cidr }) => contains(cidr, address));
  });
  return [...new Set([...near, ...urls])].slice(0, MAX_URLS);
}

/** Returns the URLs that lead directly to this node and not to a proxy. URLs with the same host as `memberAddress` come first. */
export function directUrls({ socket }: Context, { tls }: Directions, memberAddress: string): string[] {
  const urls = coveredUrls(tls, String(socket.localPort));
  const near = urls.filter((url) => memberAddress.startsWith(`${new URL(url).hostname}:`));
  if (near.some(isLoopbackUrl)) return near;
  return [...new Set([...near, ...urls.filter((url) => !isLoopbackUrl(url))])].slice(0, MAX_URLS);
}

/** Refuses a cluster whose nodes have different CAs. A host trusts only one CA, so it could not fail over between them. */
function requireOneAuthority(members: readonly LiveNode[]): void {
  const [first, ...rest] = members.filter(({ authority }) => authority !== undefined);
  const other = rest.find(({ authority }) => authority !== first?.authority);
  if (!first || !other) return;
  const text =
    `The nodes ${first.node} and ${other.node} have different CAs, so a host could not switch between them. ` +
    'Give all nodes the same files in --tls-dir and restart them, or name the URLs to use (urls, or --url)';
  throw new PoolError('invalid_request', text, { field: 'urls' });
}

/** Returns the URLs that only the named node publishes. A load balancer's name, or a NAT bridge's address, leads to no particular node. */
export function ownUrlsOf(name: string, members: readonly LiveNode[]): string[] {
  const publishedBy = ({ url, urls = [] }: LiveNode) => (ANY_ADDRESS.test(url) ? urls : distinct([url]));
  const foreign = new Set(members.filter(({ node }) => node !== name).flatMap(publishedBy));
  const published = members.filter(({ node }) => node === name).flatMap(publishedBy);
  return published.filter((url) => !foreign.has(url));
}

function clusterUrls(members: readonly LiveNode[]): string[][] {
  const nodes = members.map(({ node, url }) => {
    if (!ANY_ADDRESS.test(url)) return distinct([url]);
    const own = ownUrlsOf(node, members);
    if (own.length > 0) return own;
    // A node's ID is its host name by default. A numeric ID is unusable, because a URL would treat it as an IPv4 address.
    const named = /^\d+$/.test(node) ? [] : distinct([url.replace(ANY_ADDRESS, `//${node}`)]);
    if (named.length > 0) return named;
    const text = `The URL of node ${node} is unknown: start it with --advertise-url, or name each node's URL (urls, or --url)`;
    throw new PoolError('invalid_request', text, { field: 'urls' });
  });
  // Several nodes may advertise the URL of one load balancer.
  return [...new Map(nodes.map((urls) => [urls.join(), urls])).values()];
}

/** Returns this node's candidate URLs. The service cannot know which of its names the new host can reach, so the host tries them all. */
function ownUrls({ host, socket }: Context, { advertiseUrl, isLoopbackOnly, tls }: Directions): string[] {
  if (advertiseUrl !== undefined) return distinct([advertiseUrl]);
  if (!tls) return [];
  // The other names in the certificate would lead nowhere. This request's name works, if only because something forwards the port.
  if (isLoopbackOnly) return distinct([`https://${host}`]);

  const urls = distinct([`https://${host}`, ...coveredUrls(tls, String(socket.localPort))]);
  const remote = urls.filter((url) => !isLoopbackUrl(url));
  return remote.length > 0 ? remote : urls;
}

export function coveredUrls(tls: Directions['tls'], port: string): string[] {
  const [own] = certificatesIn(tls?.current.cert?.toString());
  const names = [...(own?.subjectAltName ?? '').matchAll(/(?:^|, )(?:DNS|IP Address):([\w.:-]+)(?=,|$)/g)];
  return distinct(names.map(([, name = '']) => `https://${name.includes(':') ? `[${name}]` : name}:${port}`));
}

export function distinct(urls: readonly string[]): string[] {
  return [...new Set(urls.flatMap((url) => URL.parse(url)?.href.replace(/\/$/, '') ?? []))];
}

/**
 * Returns the CA that the host should trust. A host that trusted only the service's own certificate would reject it after a renewal.
 *
 * @param ca the CA that the user has chosen, in PEM format
 * @throws PoolError `invalid_request`
 */
export function trustFor({ tls }: Directions, ca: string | undefined): Pick<JoinSecret, 'fingerprint' | 'ca'> {
  const root = presentedRootOf(tls);
  if (ca === undefined) return root ? { fingerprint: hash('sha256', root.raw) } : {};
  const given = certificatesIn(ca);
  if (!given[0]) throw invalid('ca', 'it must contain a certificate in PEM format');
  const isPresented = given.every(({ raw }) => root?.raw.equals(raw));
  return { fingerprint: hash('sha256', given[0].raw), ...(!isPresented && { ca: given.join('') }) };
}

/** Returns the self-signed certificate that the service presents. Chains from public CAs do not include one. */
export function presentedRootOf(tls: Directions['tls']): X509Certificate | undefined {
  return certificatesIn(tls?.current.cert?.toString()).find((each) => each.verify(each.publicKey));
}
