import type { Static } from 'typebox';
import * as Type from 'typebox';
import { PLAN_LIMIT } from '../limits.ts';
import { REQUESTED_METADATA } from './metadata.ts';
import {
  CidrText,
  Description,
  Kind,
  Name,
  NAME_RULE,
  NEW_NETWORK,
  RequestedTags,
  TagValue,
  Time,
  Vrf,
} from './networks.ts';
import { PLACEMENT, REALIZATION, TERMS } from './realization.ts';
import { nullable } from '../schema.ts';

// Plans: where networks of certain sizes have a place, before they exist.

export const PlanStrategy = Type.Union([Type.Literal('priority'), Type.Literal('size'), Type.Literal('balanced')], {
  description:
    'what has a place if there is no room for all: priority, the most important; size, the largest; balanced, as many as possible',
});

const Length = Type.Integer({ minimum: 0, maximum: 128 });
const Hosts = Type.Integer({ minimum: 1, maximum: 2 ** 31 });
const REF_RULE = '1 to 64 letters, digits, and . _ -, which no other requirement of the plan has';

const Requirement = Type.Object({
  ref: Type.Optional(nullable(Name, `${REF_RULE}; default: the name, or the purpose`)),
  parent_ref: Type.Optional(nullable(Name, 'the ref of the container in this plan that it lies in')),
  name: Type.Optional(nullable(Name, `${NAME_RULE}; with count, followed by -1, -2 …`)),
  kind: Type.Optional(Kind),
  type: Type.Optional(
    nullable(TagValue, 'of CloudPAM: supernet, region, environment, and vpc are containers; it becomes a tag'),
  ),
  min_hosts: Type.Optional(nullable(Hosts, 'how many addresses for hosts it has at least; in IPv6, a /64 is usual')),
  max_hosts: Type.Optional(nullable(Hosts, 'for how many hosts there is room at most, whatever the growth')),
  growth_factor: Type.Optional(
    nullable(Type.Number({ minimum: 1, maximum: 100 }), 'for how much growth there is room: 1.5 for 50 % more'),
  ),
  prefix_length: Type.Optional(nullable(Length, 'instead of a number of hosts: the prefix length, such as 24')),
  preferred_size: Type.Optional(nullable(Length, 'the same as prefix_length')),
  cidr: Type.Optional(nullable(CidrText, 'this block and no other')),
  count: Type.Optional(
    nullable(Type.Integer({ minimum: 1, maximum: PLAN_LIMIT }), `how many of them: from 1 to ${PLAN_LIMIT}`),
  ),
  priority: Type.Optional(
    nullable(
      Type.Integer({ minimum: 0, maximum: 1000 }),
      'from 0 to 1000; the highest is the most important; default: 1',
    ),
  ),
  gateway: Type.Optional(
    nullable(
      Type.Union([Type.Literal('first'), Type.Literal('last'), Type.Literal('none')]),
      'first or last, for the first or last host address, or none',
    ),
  ),
  description: Type.Optional(nullable(Description)),
  tags: RequestedTags,
  ...NEW_NETWORK,
  ...REQUESTED_METADATA,
  ...PLACEMENT,
});
export type Requirement = Static<typeof Requirement>;

const Requirements = Type.Array(Requirement, {
  maxItems: PLAN_LIMIT,
  description: `a list of at most ${PLAN_LIMIT} requirements such as {"purpose":"customer","min_hosts":1000}`,
});

const Values = (what: string) =>
  Type.Optional(
    Type.Array(Type.String({ pattern: '^[A-Za-z0-9](?:[A-Za-z0-9._:-]{0,62}[A-Za-z0-9])?$' }), {
      minItems: 1,
      maxItems: 1000,
      uniqueItems: true,
      description: `a list of ${what}`,
    }),
  );
const Blueprint = Type.Array(
  Type.Object(
    {
      region: Values('regions such as eu-west-1'),
      environment: Values('environments such as production'),
      account: Values('accounts such as aws:123456789012'),
    },
    { minProperties: 1, maxProperties: 1 },
  ),
  {
    maxItems: 3,
    description:
      'a list such as [{"region":["eu","us"]},{"environment":["prd","stg"]}]: containers that each have all requirements',
  },
);

export const PlanRequest = Type.Object(
  {
    name: Type.Optional(nullable(Name)),
    description: Type.Optional(nullable(Description)),
    container: Type.Optional(
      nullable(
        Type.String({ minLength: 1, maxLength: 64 }),
        'the id, name, or CIDR of a container; a CIDR that no container has yet is planned, too',
      ),
    ),
    supernet: Type.Optional(nullable(CidrText, 'the same as container')),
    vrf: Type.Optional(nullable(Vrf)),
    strategy: Type.Optional(PlanStrategy),
    blueprint: Type.Optional(nullable(Blueprint)),
    requirements: Type.Optional(nullable(Requirements)),
    pools: Type.Optional(nullable(Requirements, 'the same as requirements')),
  },
  {
    description:
      'a JSON object such as {"container":"10.0.0.0/16","requirements":[{"purpose":"customer","min_hosts":1000}]}',
  },
);
export type PlanRequest = Static<typeof PlanRequest>;

export const PlanApplication = Type.Object(
  { ...PLACEMENT, account: REQUESTED_METADATA.account, region: REQUESTED_METADATA.region, ...TERMS },
  { description: 'a JSON object for all networks, such as {"realize":true,"provider":"aws","dry_run":false}' },
);
export type PlanApplication = Static<typeof PlanApplication>;

const Ref = Type.String({ description: 'that of the requirement' });
const OptionalRef = (description: string) => Type.Union([Type.String(), Type.Null()], { description });

export const PlannedBlock = Type.Object({
  id: Type.String({ description: 'that of the network or container, once it exists' }),
  ref: Ref,
  parent_ref: OptionalRef('that of the container in this plan that it lies in'),
  kind: Kind,
  cidr: Type.String(),
  name: Type.String(),
  purpose: Type.String(),
  priority: Type.Integer(),
  realization: REALIZATION.realization,
});
export type PlannedBlock = Static<typeof PlannedBlock>;

const PLAN = {
  name: Type.String(),
  container: Type.Union([Type.String(), Type.Null()], { description: 'the CIDR that the plan lies in' }),
  vrf: Type.String(),
  strategy: PlanStrategy,
  complete: Type.Boolean({ description: 'whether everything has a place' }),
} as const;

export const Plan = Type.Object({
  ...PLAN,
  blocks: Type.Array(PlannedBlock, { description: 'what the plan adds, each container before what lies in it' }),
  unsatisfied: Type.Array(
    Type.Object({
      ref: Ref,
      prefix_length: Type.Integer({ description: 'that of the block that it needs' }),
      reason: Type.Union([Type.Literal('no_room'), Type.Literal('not_free'), Type.Literal('no_parent')], {
        description:
          'no_room: no free block is large enough; not_free: its cidr is in use, or outside; no_parent: its container has no place',
      }),
      fits: Type.Union([Type.Integer(), Type.Null()], {
        description: 'the prefix length of the largest block for which there is still room',
      }),
    }),
  ),
  missing: Type.Array(
    Type.Object({
      parent_ref: OptionalRef('the container in this plan; null: the one that the plan lies in'),
      prefix_length: Type.Integer(),
    }),
    {
      description:
        'the smallest change with which there is room for all: one more free block of this size in a container',
    },
  ),
});
export type Plan = Static<typeof Plan>;

const SAVED = {
  id: Type.String(),
  status: Type.Union([Type.Literal('open'), Type.Literal('applied')], {
    description: 'open; or applied, if its networks are added',
  }),
  description: Type.String(),
  created_at: Time,
  updated_at: Time,
  user: Type.String({ description: 'who has made it, or applied it' }),
} as const;

/** A plan that is kept. */
export const SavedPlan = Type.Object({ ...SAVED, ...Plan.properties, dry_run: REALIZATION.dry_run });
export type SavedPlan = Static<typeof SavedPlan>;

export const ListedPlan = Type.Object({
  ...SAVED,
  ...PLAN,
  block_count: Type.Integer({ description: 'how many networks and containers it adds' }),
});
export type ListedPlan = Static<typeof ListedPlan>;
export const PlanList = Type.Array(ListedPlan);
