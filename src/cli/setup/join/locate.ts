import type { JoinSecret } from '../../../api/joining/join-secret.ts';
import { ApiError, Client, Unreachable } from '../../../client/client.ts';
import { type ClientTls, nodeFetch } from '../../../client/node-fetch.ts';
import { TlsError } from '../../../client/tls-error.ts';
import { caWithFingerprint } from '../../connect/fingerprint.ts';
import { setupRefusal } from '../steps.ts';

const TIMEOUT_MS = 10_000;

export interface ServiceLocation {
  /** One URL for each node. */
  readonly servers: readonly string[];
  /** The URL of a node that has passed the check. */
  readonly server: string;
  /** The CA certificate in PEM format. If it is undefined, the public CAs are trusted. */
  readonly ca: string | undefined;
}

/**
 * Finds the URLs at which this host reaches the service, and checks the service's certificate. It sends no secret.
 *
 * @param tls the TLS options; a CA in them replaces the CA in the join secret
 * @param advice replaces the usual remedies, for a command without `--server` and `--cacert`
 *
 * @throws PoolError if no URL passes
 */
export async function locate(
  secret: Omit<JoinSecret, 'token'>,
  tls: ClientTls,
  advice?: string,
): Promise<ServiceLocation> {
  const problems: Error[] = [];
  const firstOf = async (urls: readonly string[]) => {
    // All checks start at once, because each unreachable URL takes a timeout.
    for (const pending of urls.map((url) => check(url, secret, tls))) {
      const result = await pending;
      if (!(result instanceof Error)) return result;
      problems.push(result);
    }
    return undefined;
  };
  const results = await Promise.all(secret.nodes.map(firstOf));
  const found = results.find(Boolean);
  if (found) {
    return { ...found, servers: secret.nodes.flatMap((urls, index) => results[index]?.server ?? urls.slice(0, 1)) };
  }
  const reasons = problems.map(({ message }) => message).join('. ');
  const remedy = problems.some(({ cause }) => cause instanceof TlsError && cause.fault === 'untrusted')
    ? "If the service has a new CA, get a new secret. For a proxy or a private CA, pass that CA's certificate with --cacert"
    : 'Check that the service runs and that its port is open, or pass its URL with --server';
  throw setupRefusal(`Could not verify the service, so the join secret was not sent. ${reasons}. ${advice ?? remedy}`);
}

async function check(
  server: string,
  { fingerprint, ca: included }: Pick<JoinSecret, 'fingerprint' | 'ca'>,
  tls: ClientTls,
): Promise<Omit<ServiceLocation, 'servers'> | Error> {
  let ca = tls.ca?.toString() ?? included;
  try {
    if (ca === undefined && fingerprint !== undefined) ca = await caWithFingerprint(server, fingerprint, tls);
    // Unlike a health check, this request also shows whether the service accepts the host name in the URL.
    await new Client({ server, fetch: nodeFetch(undefined, { ...tls, ca }), timeout: TIMEOUT_MS }).networks.list();
  } catch (error) {
    const isRefused = error instanceof ApiError && error.code === 'unauthorized';
    if (!isRefused) return error instanceof Unreachable ? error : new Unreachable(server, error);
    if (error.details.reason !== 'no_tokens') return { server, ca };
  }
  return new Unreachable(server, 'that service has no tokens, so the secret is not from there');
}
