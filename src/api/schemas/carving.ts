import type { Static } from 'typebox';
import * as Type from 'typebox';
import { CARVE_LIMIT } from '../values/limits.ts';
import { REQUESTED_METADATA } from './metadata.ts';
import {
  CidrText,
  Description,
  ExpiresAt,
  Kind,
  Name,
  NAME_RULE,
  Network,
  NEW_NETWORK,
  SETTINGS,
  Tags,
} from './networks.ts';
import { REALIZATION_REQUEST } from './realization.ts';
import { literals, nullable } from '../schema.ts';

// Networks and containers that are carved from a container.

export const CarveStrategy = literals(
  ['best', 'first', 'largest', 'sparse', 'random'],
  'best (the smallest free block that fits), first (the lowest address), ' +
    'largest (the largest free block), sparse (leaves room for each network to grow), or random',
);

export const CarveRequest = Type.Object(
  {
    prefix_length: Type.Optional(
      nullable(Type.Integer({ minimum: 0, maximum: 128 }), 'the prefix length of each network, such as 24'),
    ),
    hosts: Type.Optional(
      nullable(
        Type.Integer({ minimum: 1, maximum: 2 ** 32 }),
        'the minimum number of addresses for VMs in each network, from 1 to 2^32 (instead of prefix_length); an IPv6 network is at least a /64',
      ),
    ),
    cidr: Type.Optional(
      nullable(CidrText, 'a specific block to carve, such as 10.1.4.0/24 (instead of letting the strategy choose)'),
    ),
    count: Type.Optional(
      nullable(
        Type.Integer({ minimum: 1, maximum: CARVE_LIMIT }),
        `a number of networks from 1 to ${CARVE_LIMIT}; either all are carved or none`,
      ),
    ),
    kind: Type.Optional(Kind),
    name: Type.Optional(nullable(Name, `${NAME_RULE}; with count, -1, -2 … is appended`)),
    strategy: Type.Optional(CarveStrategy),
    renumber_from: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 128,
        description:
          'the id, name, or CIDR of a network whose renumbering into the new network starts in the same commit',
      }),
    ),
    description: Type.Optional(nullable(Description)),
    tags: Type.Optional(nullable(Tags)),
    gateway: Type.Optional(
      nullable(
        literals(['first', 'last', 'none']),
        'first (the first host address of each network), last (the last), or none',
      ),
    ),
    subnet_length: SETTINGS.subnet_length,
    status: Type.Optional(nullable(SETTINGS.status)),
    expires_at: ExpiresAt,
    drain: Type.Optional(nullable(SETTINGS.drain)),
    cooldown_seconds: Type.Optional(nullable(SETTINGS.cooldown_seconds)),
    sticky_seconds: Type.Optional(nullable(SETTINGS.sticky_seconds)),
    cooldown_policy: Type.Optional(nullable(SETTINGS.cooldown_policy)),
    unique_mac: Type.Optional(nullable(SETTINGS.unique_mac)),
    max_addresses: SETTINGS.max_addresses,
    max_prefixes: SETTINGS.max_prefixes,
    ranges: SETTINGS.ranges,
    excluded: SETTINGS.excluded,
    pools: SETTINGS.pools,
    ...NEW_NETWORK,
    ...REQUESTED_METADATA,
    ...REALIZATION_REQUEST,
  },
  { description: 'a JSON object such as {"prefix_length":24,"name":"web"}' },
);
export type CarveRequest = Static<typeof CarveRequest>;

export const CarvedList = Type.Array(Network);

export const BlockStatus = literals(
  ['free', 'partial', 'used'],
  'free, partial (only parts of the block are free), or used',
);

export const ContainerBlock = Type.Object({
  cidr: Type.String(),
  status: BlockStatus,
  used_by: Type.Array(Type.Object({ id: Type.String(), kind: Kind, cidr: Type.String(), name: Type.String() }), {
    description: 'the first ten networks and containers that overlap the block and are visible to the caller',
  }),
});
export type ContainerBlock = Static<typeof ContainerBlock>;
export const ContainerBlockList = Type.Array(ContainerBlock);
