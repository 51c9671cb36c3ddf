import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { PoolError } from '../../base/errors.ts';
import { withoutBrackets } from '../../base/net/host-name.ts';

const SAFE: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);
/** Docker's and Podman's names for a container's host. Nobody can register a name below .internal. */
const CONTAINER_HOSTS = ['host.docker.internal', 'host.containers.internal'] as const;
/** Matches the paths of the health checks. */
export const PROBE = /^\/(?:livez|readyz|healthz|api\/v1\/health)(?:\?|$)/;

/**
 * Creates a check that refuses requests from foreign web pages, because a browser on this machine can reach 127.0.0.1 on behalf of any
 * page. It refuses two kinds of requests.
 *
 * Cross-site requests: `Sec-Fetch-Site` is neither same-origin nor none, or `Origin` is not this host. A user may still follow a link to
 * this service, because the page with the link cannot read the response.
 *
 * DNS rebinding, where a page's name resolves to this machine: `Host` is a public name that is not allowed. IP addresses, localhost, a
 * container's names for its host, and names without a dot cannot be rebound.
 *
 * @param allowedHosts names of this service, such as the machine's name, and suffixes such as `.svc`. Undefined turns the check off, for a
 * Unix socket, which web pages cannot reach and whose clients send arbitrary names.
 * @param allowedOrigins origins of other sites whose pages may send any request
 * @returns a check that throws PoolError `foreign_origin`, or `invalid_request` for a change with more than one `Host` header
 */
export function foreignRefusal(
  allowedHosts: readonly string[] | undefined,
  allowedOrigins: readonly string[] = [],
): (request: IncomingMessage) => void {
  if (!allowedHosts) return () => undefined;
  const allowed = [...allowedHosts, ...CONTAINER_HOSTS].map((name) => withoutDot(name.toLowerCase()));
  let lastAllowed = ''; // most clients use the same name
  return ({ method = '', headers, rawHeaders }) => {
    const { host = '', origin, 'sec-fetch-site': site } = headers;
    const isRead = SAFE.has(method);
    if (!isRead) refuseTwoHosts(rawHeaders);
    if (site !== undefined || origin !== undefined) {
      const isLink = isRead && headers['sec-fetch-dest'] === 'document';
      if (!isLink && !(origin !== undefined && allowedOrigins.includes(origin))) refuseForeignPage(headers);
    }
    if (host === lastAllowed) return;
    refuseForeignHost(host, allowed);
    lastAllowed = host;
  };
}

function refuseForeignPage({ host = '', origin, 'sec-fetch-site': site }: IncomingHttpHeaders): void {
  const remedy = 'cross-origin requests are not allowed; see --allow-origin';
  if (typeof site === 'string' && site !== 'same-origin' && site !== 'none') {
    throw foreignOriginError('Sec-Fetch-Site', site, remedy);
  }
  if (origin !== undefined && hostOfOrigin(origin) !== host.toLowerCase()) {
    throw foreignOriginError('Origin', origin, remedy);
  }
}

function refuseTwoHosts(rawHeaders: readonly string[]): void {
  let hosts = 0;
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? '';
    if (name.length === 4 && name.toLowerCase() === 'host') hosts++;
  }
  if (hosts > 1) throw new PoolError('invalid_request', 'Host appears more than once', { field: 'Host' });
}

function refuseForeignHost(host: string, allowed: readonly string[]): void {
  const name = withoutDot(host.replace(/:\d*$/, '').toLowerCase());
  const local = !name.includes('.') || name.endsWith('.localhost') || isIP(withoutBrackets(name)) !== 0;
  if (local || allowed.some((one) => name === one || (one.startsWith('.') && name.endsWith(one)))) return;
  const flag = /^[\w.-]{1,128}$/.test(name) ? `--allow-host ${name}` : '--allow-host';
  throw foreignOriginError('Host', host, `use the address or machine name of this service, or start it with ${flag}`);
}

/** Removes the trailing dot of a fully qualified name. */
function withoutDot(name: string): string {
  return name.replace(/\.$/, '');
}

function hostOfOrigin(origin: string): string | undefined {
  return URL.parse(origin)?.host;
}

function foreignOriginError(field: string, value: string, remedy: string): PoolError {
  return new PoolError('foreign_origin', `${field} ${value.slice(0, 128)} is refused: ${remedy}`, { field });
}
