import type { Static } from 'typebox';
import * as Type from 'typebox';
import { CidrText, GatewayText, Network, Vrf } from './networks.ts';
import { nullable } from '../schema.ts';

// Networks that take the place of others.

const DRY_RUN = Type.Optional(
  Type.Boolean({ description: 'true or false; true changes nothing, and shows what the same request would change' }),
);

const Gateway = Type.Union([Type.Literal('first'), Type.Literal('last'), Type.Literal('none')], {
  description: 'first or last, for the first or last host address, or none',
});

export const SplitRequest = Type.Object(
  {
    prefix_length: Type.Integer({
      minimum: 0,
      maximum: 128,
      description: 'the prefix length of each part, such as 25',
    }),
    gateway: Type.Optional(nullable(Gateway, 'of the parts that have none: first, last, or none')),
    gateways: Type.Optional(
      nullable(
        Type.Array(Type.String({ maxLength: 64 }), { maxItems: 256 }),
        'addresses, each for the part that has it',
      ),
    ),
    dry_run: DRY_RUN,
  },
  { description: 'a JSON object such as {"prefix_length":25,"gateway":"first"}' },
);
export type SplitRequest = Static<typeof SplitRequest>;

export const MergeRequest = Type.Object(
  {
    prefix_length: Type.Integer({ minimum: 0, maximum: 128, description: 'that of the block which the networks are' }),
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
  allocations: Type.Integer({ description: 'how many lie in it; a range is one' }),
  reservations: Type.Integer(),
});
export type ReshapedNetwork = Static<typeof ReshapedNetwork>;

export const Reshaped = Type.Object({
  dry_run: Type.Boolean({ description: 'whether nothing was changed' }),
  before: Type.Array(ReshapedNetwork, { description: 'empty if there is nothing to change' }),
  after: Type.Array(ReshapedNetwork),
});
export type Reshaped = Static<typeof Reshaped>;
