import { lookup as lookUp } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { networkInterfaces } from 'node:os';
import { invalid } from '../../api/validation/fields.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { parseAddress } from '../../base/net/address.ts';
import { isInRanges, parseRange } from '../../base/net/range.ts';

/**
 * The networks that webhooks may not reach by default, to prevent server-side request forgery against this machine, its neighbors, or a
 * cloud's metadata service. In IPv6, only 2000::/3 is public, except for its special ranges, such as those that embed an IPv4 address.
 */
const PRIVATE: readonly string[] = [
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.0.2.0/24',
  '192.88.99.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '198.51.100.0/24',
  '203.0.113.0/24',
  '224.0.0.0/3',
  '::/3',
  '4000::/2',
  '8000::/1',
  '2001::/23',
  '2001:db8::/32',
  '2002::/16',
  '3fff::/20',
  '168.63.129.16/32', // Azure's WireServer: a public address that every VM there reaches on its host
];

/** Whether an address belongs to the public internet. */
function isPublic(text: string): boolean {
  return parseAddress(text) !== undefined && !isInRanges(PRIVATE, text);
}

/**
 * Whether an address belongs to this machine. By default, webhooks may not reach such an address even if it is public, because a firewall
 * does not protect a machine from its own connections.
 */
function isOwn(address: string): boolean {
  // Node omits links without a carrier, and the second list needs Linux.
  const isLive = Object.values(networkInterfaces()).some((own) => own?.some((each) => each.address === address));
  return isLive || readOwnAddresses().some(({ ip }) => ip === address);
}

/** Validates and normalizes the URL of a webhook. @throws PoolError `invalid_request` */
export function parseWebhookUrl(text: string): string {
  const url = URL.parse(text);
  if (!url) throw invalid('url', 'it is not a valid URL');
  if (url.username === '' && url.password === '' && url.hash === '') return url.href;
  throw invalid(
    'url',
    'it must not contain a user name, password, or #fragment; the receiver should verify the signature instead',
  );
}

/** Decides which hosts webhooks may reach. */
export class Targets {
  readonly #names: ReadonlySet<string>;
  readonly #ranges: readonly string[];
  readonly #lookUp: typeof lookUp;

  /** @param allowed host names, addresses, ranges, and CIDRs in private networks */
  constructor(allowed: readonly string[], resolver = lookUp) {
    this.#lookUp = resolver;
    this.#ranges = allowed.filter((text) => parseRange(text));
    this.#names = new Set(allowed.filter((text) => !parseRange(text)).map((name) => name.toLowerCase()));
  }

  /** Returns why a connection to an address is refused, or undefined if it is allowed. @param host the name that resolved to `address` */
  refusal(host: string, address: string): string | undefined {
    if (this.#names.has(host) || (isPublic(address) && !isOwn(address))) return undefined;
    if (isInRanges(this.#ranges, address)) return undefined;
    const found = host === address ? address : `${host} (${address})`;
    const reason = isPublic(address) ? 'is this machine' : 'is not on the public internet';
    return `${found} ${reason}: allow it with --webhook-allow`;
  }

  /**
   * Resolves a host name for a connection, and checks its addresses. The connection then uses exactly those addresses, so DNS rebinding
   * cannot bypass the check. Node does not call this for an IP address in a URL, so the caller must check that itself.
   */
  readonly lookup: LookupFunction = (host, options, done) => {
    this.#lookUp(host, { ...options, all: true }, (error, addresses) => {
      if (error) {
        done(error, '', 0);
        return;
      }
      const refused = addresses.map(({ address }) => this.refusal(host, address)).find((each) => each !== undefined);
      const [first] = addresses;
      if (refused !== undefined || !first) done(new Error(refused ?? `${host} has no address`), '', 0);
      else if (options.all) done(null, addresses);
      else done(null, first.address, first.family);
    });
  };
}
