import * as Type from 'typebox';
import { addressField, invalid } from '../../../api/validation/fields.ts';
import { nullable } from '../../../api/schema.ts';
import { Description } from '../../../api/schemas/networks.ts';
import { checker, type Validated } from '../../../api/validation/validate.ts';
import type { Address } from '../../../base/net/address.ts';
import { enclosingNetwork } from '../../../base/net/cidr.ts';
import type { Network } from '../../../features/ipam/networks/networks.ts';
import { vrfId } from './ids.ts';

/** The statuses of an address, with their labels. */
export const NETBOX_STATUSES = {
  active: 'Active',
  reserved: 'Reserved',
  deprecated: 'Deprecated',
  dhcp: 'DHCP',
  slaac: 'SLAAC',
} as const;
export const PREFIX_STATUSES = {
  container: 'Container',
  active: 'Active',
  reserved: 'Reserved',
  deprecated: 'Deprecated',
} as const;
export const NETBOX_ROLES = {
  loopback: 'Loopback',
  secondary: 'Secondary',
  anycast: 'Anycast',
  vip: 'VIP',
  vrrp: 'VRRP',
  hsrp: 'HSRP',
  glbp: 'GLBP',
  carp: 'CARP',
} as const;

/** The maximum number of objects in a request. They are all decided in one turn of the event loop. */
const MAX_ITEMS = 256;
/** Read-only fields that clients send back, and that are ignored. Ansible adds the `prefix` that it allocates from. */
const READ_ONLY: readonly string[] = ['id', 'url', 'display', 'family', 'created', 'last_updated', 'prefix'];

const optional = <T extends Type.TSchema>(schema: T) => Type.Optional(nullable(schema));
const oneOf = (names: readonly string[]) =>
  Type.String({ pattern: `^(?:${names.join('|')})?$`, description: `one of ${names.join(', ')}` });
const IP_RULE = 'an address such as 10.1.0.5/24';
const Ip = Type.String({ description: IP_RULE });
const Id = Type.Integer({ minimum: 0 });
const Vrf = Type.Object({ id: Type.Optional(Id), name: optional(Type.String()) });
const VRF_RULE = 'the ID of a VRF, or an object with its id or name';
const COMMON = {
  description: optional(Description),
  vrf: optional(Type.Union([Id, Vrf], { description: VRF_RULE })),
} as const;

const AddressBody = Type.Object(
  {
    ...COMMON,
    address: Type.Optional(Ip),
    dns_name: optional(Type.String({ pattern: '^[\\w.*-]{0,255}$', description: 'a DNS name' })),
    status: optional(oneOf(Object.keys(NETBOX_STATUSES))),
    role: optional(oneOf(Object.keys(NETBOX_ROLES))),
  },
  { description: 'an object such as {"address":"10.1.0.5/24"}' },
);
export type AddressBody = Type.Static<typeof AddressBody>;

const PREFIX_SETTINGS = { ...COMMON, status: optional(oneOf(Object.keys(PREFIX_STATUSES))) } as const;
const Cidr = Type.String({ description: 'a network such as 10.1.0.0/24' });

const PrefixBody = Type.Object(
  { ...PREFIX_SETTINGS, prefix: Cidr },
  { description: 'an object such as {"prefix":"10.1.0.0/24"}' },
);
export type PrefixBody = Type.Static<typeof PrefixBody>;

const PrefixChange = Type.Object(
  { ...PREFIX_SETTINGS, prefix: Type.Optional(Cidr) },
  { description: 'an object such as {"description":"lab"}' },
);
export type PrefixChange = Type.Static<typeof PrefixChange>;

/** A prefix to carve. Ansible adds the `parent` that it carves from. */
const ChildBody = Type.Object(
  {
    ...PREFIX_SETTINGS,
    prefix_length: Type.Integer({ minimum: 0, maximum: 128, description: 'a prefix length such as 24' }),
    parent: optional(Type.String()),
  },
  { description: 'one object such as {"prefix_length":24}' },
);
export type ChildBody = Type.Static<typeof ChildBody>;

const RangeBody = Type.Object(
  { vrf: COMMON.vrf, start_address: Ip, end_address: Ip, status: optional(oneOf(['active'])) },
  { description: 'an object with start_address and end_address' },
);
export type RangeBody = Type.Static<typeof RangeBody>;

export const checkAddress = strictChecker(AddressBody);
export const checkPrefix = strictChecker(PrefixBody);
export const checkPrefixChange = strictChecker(PrefixChange);
export const checkChild = strictChecker(ChildBody);
export const checkRange = strictChecker(RangeBody);

/** NetBox takes one address or a list, and responds in the same form. */
export function checkAddresses(value: unknown): Validated<{ items: AddressBody[]; isList: boolean }> {
  const isList = Array.isArray(value);
  const values: unknown[] = isList ? value : [value];
  if (values.length > MAX_ITEMS) {
    return { problem: { field: 'body', message: `A list can have at most ${MAX_ITEMS} addresses` } };
  }
  const items: AddressBody[] = [];
  for (const checked of values.map(checkAddress)) {
    if ('problem' in checked) return checked;
    items.push(checked.value);
  }
  return { value: { items, isList } };
}

/** Returns a validator that also refuses values for fields that ippool does not store, because they would be lost. */
function strictChecker<S extends Type.TObject>(schema: S): (value: unknown) => Validated<Type.Static<S>> {
  const check = checker(schema);
  const known = Object.keys(schema.properties);
  return (sent) => {
    const value = normalized(sent);
    const checked = check(value);
    if ('problem' in checked) return checked;
    const members = Object.entries(value as object);
    const [name] =
      members.find(([name, each]) => !known.includes(name) && !READ_ONLY.includes(name) && !isEmpty(each)) ?? [];
    if (name === undefined) return checked;
    const field = name.slice(0, 64);
    return { problem: { field, message: `${field} is not supported: ippool stores only ${known.join(', ')}` } };
  };
}

/** NetBox trims every text, and stores DNS names in lower case. Terraform relies on that: it clears a field by sending a space. */
function normalized(body: unknown): unknown {
  if (typeof body !== 'object' || body === null || Array.isArray(body)) return body;
  const clean = (name: string, text: string) => (name === 'dns_name' ? text.toLowerCase() : text).trim();
  const members = Object.entries<unknown>({ ...body });
  return Object.fromEntries(members.map(([name, each]) => [name, typeof each === 'string' ? clean(name, each) : each]));
}

function isEmpty(value: unknown): boolean {
  return !value || (typeof value === 'object' && Object.keys(value).length === 0);
}

/**
 * Returns the ID of the VRF that a body names. Terraform sends an object with empty values for no VRF.
 *
 * @throws PoolError `invalid_request`
 */
export function vrfIdOf({ vrf }: Pick<AddressBody, 'vrf'>): number | undefined {
  if (typeof vrf === 'number') return vrf || undefined;
  if (!vrf || Object.values(vrf).every(isEmpty)) return undefined;
  const named = vrf.name ? vrfId(vrf.name) : undefined;
  const id = vrf.id || named;
  if (id !== undefined && id === (named ?? id)) return id;
  throw invalid('vrf', `it must be ${VRF_RULE}`);
}

/** An address, with the prefix length that may follow it. */
export interface NetboxHostAddress extends Address {
  readonly prefixLength: number | undefined;
}

/** Whether an address's prefix length is absent, or equals the length of the network or of its subnets. */
export function hasLengthOf(
  { cidr, subnets }: Network,
  { prefixLength = cidr.prefixLength }: NetboxHostAddress,
): boolean {
  return prefixLength === cidr.prefixLength || prefixLength === subnets?.length;
}

/** @throws PoolError `invalid_request` */
export function hostField(field: string, text = ''): NetboxHostAddress {
  const [ip = '', length] = text.split('/');
  const address = addressField(field, ip);
  const prefixLength = enclosingNetwork(text)?.prefixLength;
  if (length !== undefined && prefixLength === undefined) throw invalid(field, `it must be ${IP_RULE}`);
  return { ...address, prefixLength };
}
