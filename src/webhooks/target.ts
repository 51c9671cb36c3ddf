import { lookup as lookUp } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { networkInterfaces } from 'node:os';
import { invalid } from '../api/fields.ts';
import { parseAddress } from '../net/address.ts';
import { type Cidr, lastAddress, parseCidr } from '../net/cidr.ts';

/**
 * Networks in which a URL of a webhook could reach what only this machine should: itself, its neighbors, and the metadata service of
 * a cloud. Of IPv6, only 2000::/3 is public, without the ranges there that stand for an IPv4 address.
 */
const PRIVATE: readonly (Cidr | undefined)[] = [
  ...['0.0.0.0/8', '10.0.0.0/8', '100.64.0.0/10', '127.0.0.0/8', '169.254.0.0/16', '172.16.0.0/12', '192.0.0.0/24'],
  ...['192.0.2.0/24', '192.88.99.0/24', '192.168.0.0/16', '198.18.0.0/15', '198.51.100.0/24', '203.0.113.0/24'],
  ...['224.0.0.0/3', '::/3', '4000::/2', '8000::/1', '2001::/23', '2001:db8::/32', '2002::/16', '3fff::/20'],
  '168.63.129.16/32', // Azure's WireServer: a public address that every VM there reaches on its host
].map(parseCidr);

/** Whether an address belongs to the public internet. */
function isPublic(text: string): boolean {
  const address = parseAddress(text);
  return address !== undefined && !PRIVATE.some((network) => network && contains(network, text));
}

/** Whether an address is one of this machine, whose firewall does not protect it from itself. */
function isOwn(address: string): boolean {
  return Object.values(networkInterfaces()).some((own) => own?.some((each) => each.address === address));
}

function contains(network: Cidr, text: string): boolean {
  const address = parseAddress(text);
  if (address?.family !== network.family) return false;
  return address.value >= network.base && address.value <= lastAddress(network);
}

/** The URL of a webhook in one spelling. @throws PoolError `invalid_request` */
export function urlOf(text: string): string {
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
  readonly #networks: readonly Cidr[];
  readonly #lookUp: typeof lookUp;

  /** @param allowed host names, addresses, and CIDRs in private networks */
  constructor(allowed: readonly string[], resolver = lookUp) {
    this.#lookUp = resolver;
    const networks = allowed.map((text) => parseCidr(text) ?? parseCidr(`${text}/${text.includes(':') ? 128 : 32}`));
    this.#networks = networks.filter((network) => network !== undefined);
    this.#names = new Set(
      allowed.filter((_, index) => networks[index] === undefined).map((name) => name.toLowerCase()),
    );
  }

  /** Why a connection to an address is refused; undefined: it is permitted. @param host that the address was found for */
  refusal(host: string, address: string): string | undefined {
    if (this.#names.has(host) || (isPublic(address) && !isOwn(address))) return undefined;
    if (this.#networks.some((network) => contains(network, address))) return undefined;
    const found = host === address ? address : `${host} (${address})`;
    const reason = isPublic(address) ? 'is this machine' : 'is not on the public internet';
    return `${found} ${reason}: allow it with --webhook-allow`;
  }

  /**
   * Looks a host up for a connection, which then goes to the very address that was checked: a name cannot point elsewhere in
   * between. Addresses in a URL are not looked up; check them first.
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
