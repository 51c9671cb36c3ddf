import type { Static } from 'typebox';
import * as Type from 'typebox';
import { CidrText, GatewayText, Network, Vrf } from './networks.ts';
import { literals, nullable } from '../schema.ts';

// Splitting, merging, resizing, and moving networks.

const DRY_RUN = Type.Optional(
  Type.Boolean({ description: 'true or false; true previews the result without changing anything' }),
);

const Gateway = literals(['first', 'last', 'none'], 'first (the first host address), last (the last), or none');

export const SplitRequest = Type.Object(
  {
    prefix_length: Type.Integer({
      minimum: 0,
      maximum: 128,
      description: 'the prefix length of each part, such as 25',
    }),
    gateway: Type.Optional(nullable(Gateway, 'first, last, or none; applies to the parts that have no gateway')),
    gateways: Type.Optional(
      nullable(
        Type.Array(Type.String({ maxLength: 64 }), { maxItems: 256 }),
        'a list of at most 256 addresses; each becomes the gateway of the part that contains it',
      ),
    ),
    dry_run: DRY_RUN,
  },
  { description: 'a JSON object such as {"prefix_length":25,"gateway":"first"}' },
);
export type SplitRequest = Static<typeof SplitRequest>;

export const MergeRequest = Type.Object(
  {
    prefix_length: Type.Integer({ minimum: 0, maximum: 128, description: 'the prefix length of the merged network' }),
    gateway: Type.Optional(nullable(GatewayText)),
    dry_run: DRY_RUN,
  },
  { description: 'a JSON object such as {"prefix_length":24}' },
);
export type MergeRequest = Static<typeof MergeRequest>;

export const ResizeRequest = Type.Object(
  { cidr: CidrText, gateway: Type.Optional(nullable(GatewayText)), dry_run: DRY_RUN },
  { description: 'a JSON object such as {"cidr":"10.0.0.0/23"}' },
);
export type ResizeRequest = Static<typeof ResizeRequest>;

export const MoveRequest = Type.Object(
  { vrf: Vrf, dry_run: DRY_RUN },
  { description: 'a JSON object such as {"vrf":"blue"}' },
);
export type MoveRequest = Static<typeof MoveRequest>;

const ReshapedNetwork = Type.Object({
  ...Network.properties,
  allocations: Type.Integer({ description: 'the number of allocations in the network; a range counts as one' }),
  reservations: Type.Integer(),
});
export type ReshapedNetwork = Static<typeof ReshapedNetwork>;

const texts = (description: string) => Type.Array(Type.String(), { description });

const Growth = Type.Object(
  {
    reserved: texts('the added ranges, which stay reserved until every host reports that it serves them'),
    held_back: texts('the former network and broadcast addresses, which stay reserved until a user frees them'),
    waiting_for: texts('the hosts that do not serve the added ranges yet; empty for a limited token'),
    steps: texts('what the operator must still do, in order'),
  },
  { description: 'present while a network that DHCP serves has grown, and its hosts have not followed' },
);
export type Growth = Static<typeof Growth>;

export const Reshaped = Type.Object({
  dry_run: Type.Boolean({ description: 'whether this was a dry run, which changes nothing' }),
  before: Type.Array(ReshapedNetwork, { description: 'empty if there is nothing to change' }),
  after: Type.Array(ReshapedNetwork),
  growth: Type.Optional(Growth),
});
export type Reshaped = Static<typeof Reshaped>;
