import { cidrField, invalid } from '../../../api/validation/fields.ts';
import { PoolError } from '../../../base/errors.ts';
import { BITS, formatAddress, parseAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, enclosingNetwork, formatCidr, overlaps } from '../../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../../base/net/vrf.ts';
import type { ListFilter } from '../../../core/allocations/listing.ts';
import type { Network } from '../../../features/ipam/networks/networks.ts';
import { type IpAddress, netboxIdOf } from './address.ts';
import { PRESENTATION } from './fields.ts';
import { prefixId, rangeId, vrfId } from './ids.ts';
import { wholeField } from './page.ts';
import { type IpRange, isPosted, type NetboxPrefix, prefixStatusOf } from './prefixes.ts';
import {
  hasLengthOf,
  hostField,
  NETBOX_ROLES,
  NETBOX_STATUSES,
  type NetboxHostAddress,
  PREFIX_STATUSES,
} from './requests.ts';

// The filters of lists. As in NetBox, a row must match every filter, and one of the values of a filter that is repeated.

type Test<T> = (row: T) => boolean;
/** Which addresses of a network match: all, none, or those that pass a test. */
type Match = boolean | Test<IpAddress>;
/** The filters of a list by name. Each turns a value into a test. */
type Filters<T> = Readonly<Record<string, (text: string) => T>>;

const MAX_VALUES = 100;

const has = (text: string | undefined, part: string) => (text ?? '').toLowerCase().includes(part.toLowerCase());

/** Parses a prefix in a filter. Like NetBox, it clears the host bits, and reads a plain address as a /32 or /128. */
function maskedField(field: string, text: string): Cidr {
  const address = parseAddress(text);
  if (address) return { family: address.family, base: address.value, prefixLength: BITS[address.family] };
  return enclosingNetwork(text) ?? cidrField(field, text);
}

/** Refuses a value that no row can have: a client would conclude from the empty list that nothing exists. */
const oneOf =
  <T>(field: string, choices: readonly string[], filter: (text: string) => T) =>
  (text: string) => {
    if (!choices.includes(text)) throw invalid(field, `it must be one of ${choices.join(', ')}`);
    return filter(text);
  };

const BY_NETWORK = {
  family: oneOf(
    'family',
    ['4', '6'],
    (text) =>
      ({ cidr }: NetboxPrefix) =>
        cidr.family === Number(text),
  ),
  vrf_id: (text) => {
    const id = text === 'null' ? vrfId(DEFAULT_VRF) : wholeField('vrf_id', text);
    let last = { vrf: '', isMatch: false }; // networks come in the order of their VRFs, and an ID costs a hash
    return ({ vrf }) => {
      if (vrf !== last.vrf) last = { vrf, isMatch: vrfId(vrf) === id };
      return last.isMatch;
    };
  },
} as const satisfies Filters<Test<NetboxPrefix>>;

const byLength = (text: string) => {
  const length = wholeField('mask_length', text);
  return ({ cidr }: NetboxPrefix) => cidr.prefixLength === length;
};

const byId =
  <T>(idOf: (row: T) => number) =>
  (text: string) => {
    const id = wholeField('id', text);
    return (row: T) => idOf(row) === id;
  };

const PREFIX_FILTERS: Filters<Test<NetboxPrefix>> = {
  ...BY_NETWORK,
  id: byId<NetboxPrefix>(prefixId),
  mask_length: byLength,
  prefix: (text) => {
    const cidr = formatCidr(maskedField('prefix', text));
    return ({ cidrText }) => cidrText === cidr;
  },
  contains: (text) => {
    const inner = maskedField('contains', text);
    return ({ cidr }) => contains(cidr, inner);
  },
  within: (text) => {
    const outer = maskedField('within', text);
    return ({ cidr }) => contains(outer, cidr) && cidr.prefixLength > outer.prefixLength;
  },
  within_include: (text) => {
    const outer = maskedField('within_include', text);
    return ({ cidr }) => contains(outer, cidr);
  },
  description: (text) => (network) => network.settings.description?.trim() === text,
  status: oneOf(
    'status',
    Object.keys(PREFIX_STATUSES),
    (text) => (prefix: NetboxPrefix) => prefixStatusOf(prefix) === text,
  ),
  q: (text) => {
    const address = parseAddress(text);
    // Proxmox refuses to add a subnet that this search finds, so a network must not be found until it has been posted.
    if (address) return (network) => contains(network.cidr, address) && isPosted(network);
    return ({ cidrText, settings }) => [cidrText, settings.name, settings.description].some((each) => has(each, text));
  },
};

const isAt = (network: Network, offset: bigint, host: NetboxHostAddress) =>
  host.family === network.cidr.family && host.value === network.origin + offset && hasLengthOf(network, host);

const byEnd = (field: string, end: 'first' | 'last') => (text: string) => {
  const host = hostField(field, text);
  return ({ network, pool }: IpRange) => isAt(network, pool[end], host);
};
const ofRange = (filter: (text: string) => Test<Network>) => (text: string) => {
  const test = filter(text);
  return ({ network }: IpRange) => test(network);
};

const RANGE_FILTERS: Filters<Test<IpRange>> = {
  id: byId(({ network, pool }) => rangeId(network, pool.settings.range)),
  start_address: byEnd('start_address', 'first'),
  end_address: byEnd('end_address', 'last'),
  family: ofRange(BY_NETWORK.family),
  vrf_id: ofRange(BY_NETWORK.vrf_id),
};

const byHost =
  (host: NetboxHostAddress) =>
  (network: Network): Match =>
    contains(network.cidr, host) && (({ offset }) => isAt(network, offset, host));

const byName = (text: string) => () => (row: IpAddress) => row.dnsName === text.toLowerCase();

const ADDRESS_FILTERS: Filters<(network: Network) => Match> = {
  ...BY_NETWORK,
  id: (text) => {
    const test = byId(netboxIdOf)(text);
    return () => test;
  },
  mask_length: byLength,
  address: (text) => byHost(hostField('address', text)),
  parent: (text) => {
    const parent = maskedField('parent', text);
    return ({ cidr, origin }) =>
      contains(parent, cidr) ||
      (overlaps(parent, cidr) && (({ offset }) => contains(parent, { family: cidr.family, value: origin + offset })));
  },
  dns_name: byName,
  dns_name__ie: byName,
  dns_name__ic: (text) => () => (row) => has(row.dnsName, text),
  description: (text) => () => (row) => row.description.trim() === text,
  description__ic: (text) => () => (row) => has(row.description, text),
  status: oneOf('status', Object.keys(NETBOX_STATUSES), (text) => () => (row: IpAddress) => row.status === text),
  role: oneOf('role', Object.keys(NETBOX_ROLES), (text) => () => (row: IpAddress) => row.role === text),
  q: (text) => {
    // Match an address exactly. In NetBox, a search for 10.0.0.10 also finds 10.0.0.100, but Proxmox deletes the first result.
    if (parseAddress(text.split('/')[0] ?? '')) return byHost(hostField('q', text));
    return (network) => (row) =>
      has(row.dnsName, text) || has(row.description, text) || network.ipAt(row.offset).startsWith(text.toLowerCase());
  },
};

/** For each filter of a query, the tests of its values. @throws PoolError `invalid_request` for an unsupported filter */
function testsOf<T>(query: URLSearchParams, filters: Filters<T>): T[][] {
  if (query.size > MAX_VALUES) throw new PoolError('invalid_request', `A query can have at most ${MAX_VALUES} values`);
  const names = [...new Set(query.keys())].filter((name) => !PRESENTATION.includes(name));
  return names.map((name) => {
    const filter = Object.hasOwn(filters, name) ? filters[name] : undefined;
    const field = name.slice(0, 64);
    if (!filter) {
      const text = `The filter ${field} is not supported: use ${[...Object.keys(filters), 'limit', 'offset'].join(', ')}`;
      throw new PoolError('invalid_request', text, { field });
    }
    const values = query.getAll(name).map((text) => text.trim());
    // An empty variable in a script must not select everything.
    if (values.includes('')) throw invalid(field, 'it is empty: set a value, or omit the filter');
    return values.map(filter);
  });
}

function testOf<T>(query: URLSearchParams, filters: Filters<Test<T>>): Test<T> {
  const tests = testsOf(query, filters);
  return (row) => tests.every((values) => values.some((test) => test(row)));
}

export const refuseFilters = (query: URLSearchParams): void => void testsOf(query, {});
export const prefixTest = (query: URLSearchParams) => testOf(query, PREFIX_FILTERS);
export const rangeTest = (query: URLSearchParams) => testOf(query, RANGE_FILTERS);
export const vrfTest = (query: URLSearchParams) =>
  testOf<string>(query, { id: byId(vrfId), name: (text) => (name) => name === text });

/**
 * Whether a query asks for containers. Other queries omit them, because clients allocate from the first prefix that contains an
 * address.
 */
export function asksForContainers(query: URLSearchParams): boolean {
  return query.has('id') || query.has('prefix') || query.getAll('status').includes('container');
}

export interface AddressQuery {
  readonly matchIn: (network: Network) => Match;
  /** A prefilter for our own listing. It lets every match through, and avoids reading most other allocations. */
  readonly hints: ListFilter;
  /** Whether the query is Proxmox's search for a single address. */
  readonly isExact: boolean;
}

export function addressQuery(query: URLSearchParams): AddressQuery {
  const filters = testsOf(query, ADDRESS_FILTERS);
  const matchIn = (network: Network): Match => {
    const open = filters
      .map((values) => values.map((each) => each(network)))
      .filter((matches) => !matches.includes(true));
    const tests = open.map((matches) => matches.filter((match) => typeof match === 'function'));
    if (tests.some((values) => values.length === 0)) return false;
    return tests.length === 0 || ((row) => tests.every((values) => values.some((test) => test(row))));
  };
  const single = (name: string) => (query.getAll(name).length === 1 ? query.get(name)?.trim() : undefined);
  const [searched, named] = ['q', 'address'].map((name) => parseAddress(single(name)?.split('/')[0] ?? ''));
  const address = searched ?? named;
  const parent = single('parent');
  const text = single('description__ic') ?? single('description') ?? single('dns_name__ic') ?? single('dns_name');
  const hints = {
    ip: address && formatAddress(address.family, address.value),
    cidr: parent === undefined ? undefined : maskedField('parent', parent),
    text: text?.toLowerCase(),
  };
  return { matchIn, hints, isExact: searched !== undefined && !query.has('vrf_id') };
}
