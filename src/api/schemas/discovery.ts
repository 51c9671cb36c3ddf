import type { Static } from 'typebox';
import * as Type from 'typebox';
import { AccountRequest } from './accounts.ts';
import { CidrText, Text, Time } from './networks.ts';
import { ResourceKind } from './providers.ts';
import { Name, nullable } from '../schema.ts';

// Discovery: the resources that providers report, and that programs elsewhere push.

const Id = Type.String({
  pattern: '^[^\\u0000-\\u001f\\u007f]{1,512}$',
  description: "the provider's id: 1 to 512 characters, without control characters",
});
const ShortText = Text(255, 'a string');
const Address = Type.String({ maxLength: 64, description: 'an address such as 10.1.0.1 or fd00:1::1' });

/** The fields of all kinds of resources. docs/guides/observe.md lists which fields each kind has. */
export const Resource = Type.Object({
  kind: ResourceKind,
  id: Id,
  name: Type.Optional(ShortText),
  tags: Type.Optional(
    Type.Record(Type.String(), Text(1024, 'a string'), {
      maxProperties: 100,
      propertyNames: { maxLength: 255, pattern: '^[^\\u0000-\\u001f\\u007f\\u2028\\u2029]*$' },
      description:
        'an object with at most 100 entries, with keys of up to 255 and string values of up to 1024 characters, without control characters',
    }),
  ),
  cidrs: Type.Optional(Type.Array(CidrText, { maxItems: 256, description: 'a list of at most 256 CIDRs' })),
  is_default: Type.Optional(
    Type.Boolean({ description: 'true or false: whether the provider created the resource automatically' }),
  ),
  is_pool: Type.Optional(
    Type.Boolean({ description: 'true or false: whether the resource is only used to plan addresses' }),
  ),
  network: Type.Optional(Id),
  gateway: Type.Optional(Address),
  reserved: Type.Optional(Type.Array(Address, { maxItems: 256, description: 'a list of at most 256 addresses' })),
  is_reserved: Type.Optional(
    Type.Boolean({ description: 'true or false: whether the provider keeps the whole subnet for itself' }),
  ),
  zone: Type.Optional(ShortText),
  ip: Type.Optional(Address),
  source: Type.Optional(
    Type.Enum(['interface', 'lease', 'neighbor', 'static'], {
      description: 'one of interface, lease, neighbor, static',
    }),
  ),
  network_account: Type.Optional(AccountRequest.properties.key),
  subnet: Type.Optional(Id),
  mac: Type.Optional(Type.String({ maxLength: 17, description: 'a MAC address such as 52:54:00:12:34:56' })),
  vm: Type.Optional(Id),
  hostname: Type.Optional(ShortText),
});
export type Resource = Static<typeof Resource>;

export const DiscoveredResource = Type.Object({
  key: Type.String({ description: 'identifies the resource in this API' }),
  provider: Type.String(),
  account: Type.String(),
  region: Type.String({ description: 'empty if the resource has no region or spans all regions' }),
  status: Type.Enum(['active', 'stale']),
  first_seen: Time,
  last_seen: Time,
  stale_since: nullable(Time, 'when the resource was first missing from a complete listing'),
  // This schema has no limits, because a polled provider may report values that exceed the limits for pushed resources.
  resource: Type.Unsafe<Resource>({
    type: 'object',
    required: ['kind', 'id'],
    properties: Object.fromEntries(
      Object.entries(Resource.properties).map(([name, schema]) => {
        const { type = 'string' } = schema as { type?: string };
        return [name, { type, ...(type === 'array' && { items: { type: 'string' } }) }];
      }),
    ),
  }),
});
export type DiscoveredResource = Static<typeof DiscoveredResource>;
export const DiscoveredResourceList = Type.Array(DiscoveredResource);

const Listing = Type.Object({
  account: Type.Optional(AccountRequest.properties.key),
  region: Type.Optional(
    Type.String({ pattern: '^[\\w.-]{0,64}$', description: 'at most 64 letters, digits, and . _ -' }),
  ),
  kind: ResourceKind,
  complete: Type.Boolean({
    description: 'true or false: whether the listing is complete, in which case unlisted resources become stale',
  }),
  resources: Type.Array(Resource, { maxItems: 50_000, description: 'a list of at most 50,000 resources of that kind' }),
});

export const ObservationRequest = Type.Object(
  {
    provider: Name,
    listings: Type.Array(Listing, { minItems: 1, maxItems: 1000, description: 'a list of 1 to 1000 listings' }),
  },
  {
    description:
      'a JSON object such as {"provider":"hv-7","listings":[{"kind":"vm","complete":true,"resources":[{"kind":"vm","id":"vm-1"}]}]}',
  },
);
export type ObservationRequest = Static<typeof ObservationRequest>;
