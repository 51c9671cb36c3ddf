import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Name, nullable } from '../schema.ts';

// Networks whose subnets ippool creates and deletes at providers.

const text = (what: string, maxLength = 255) =>
  Type.Optional(
    Type.String({
      minLength: 1,
      maxLength,
      pattern: '^[^\\u0000-\\u001f\\u007f]*$',
      description: `${what} (1 to ${maxLength} characters)`,
    }),
  );

export const REASON = { reason: text('a note for the approvers', 1000) } as const;

/** The request fields that place a network's subnet at a provider. The account and the region come from the network's metadata. */
export const PLACEMENT = {
  realize: Type.Optional(
    Type.Boolean({
      description: 'true (proposes to create a subnet) or false (stops managing the subnet without deleting it)',
    }),
  ),
  provider: Type.Optional(Name),
  provider_network: text(
    'the ID or name of the VPC or network that contains the subnet; default: the only one that fits',
  ),
  zone: text('the zone of the subnet; default: the zone of the other subnets, if they are all in one zone'),
} as const;

/** The fields of a request that may create a proposal. */
export const TERMS = {
  dry_run: Type.Optional(
    Type.Boolean({
      description:
        'true or false; default: true if the request proposes something. Carving and plans accept true only with realize',
    }),
  ),
  ...REASON,
} as const;

export const REALIZATION_REQUEST = {
  ...PLACEMENT,
  range_of: text('the id, name, or CIDR of the network whose subnet gets this network as an additional range', 64),
  ...TERMS,
} as const;
export type RealizationRequest = Static<Type.TObject<typeof REALIZATION_REQUEST>>;

export const DecommissionRequest = Type.Object(
  {
    dry_run: Type.Optional(Type.Boolean({ description: 'true or false; default: true (nothing is changed)' })),
    ...REASON,
  },
  { description: 'a JSON object such as {"dry_run":false}' },
);
export type DecommissionRequest = Static<typeof DecommissionRequest>;

/** What a proposal will do. */
export const Confirmation = Type.Object({
  description: Type.String(),
  calls: Type.Array(Type.Object({ operation: Type.String(), detail: Type.String() })),
  required: Type.Integer({ description: 'the number of different users who must approve' }),
  warning: Type.Optional(Type.String({ description: 'why nobody can approve the proposal, and what to do about it' })),
});
export type Confirmation = Static<typeof Confirmation>;

const STATES = ['creating', 'creation_failed', 'realized', 'deleting', 'deletion_failed'] as const;

export const Realization = Type.Object(
  {
    state: Type.Enum([...STATES]),
    provider: Type.String(),
    account: Type.String(),
    region: Type.String(),
    provider_network: nullable(Type.String(), "the provider's ID of the network that contains the subnet"),
    zone: nullable(Type.String()),
    range_of: nullable(Type.String(), 'the ID of the network whose subnet has this network as an additional range'),
    subnet: nullable(Type.String(), "the provider's ID of the subnet, once known"),
    proposal: nullable(Type.String(), 'the ID of the open or failed proposal; null in a dry run'),
    problem: nullable(Type.String(), 'why the proposal failed'),
    confirmation: Type.Optional(Confirmation),
  },
  { description: 'present only for a realized network, and only for callers that can see all networks' },
);
export type Realization = Static<typeof Realization>;

/** The realization fields of a response. */
export const REALIZATION = {
  realization: Type.Optional(Realization),
  dry_run: Type.Optional(
    Type.Literal(true, {
      description: 'present only in a dry run: nothing was changed, and the response is a preview',
    }),
  ),
} as const;
