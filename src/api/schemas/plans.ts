import type { Static } from 'typebox';
import * as Type from 'typebox';
import { PLAN_LIMIT } from '../values/limits.ts';
import { REQUESTED_METADATA } from './metadata.ts';
import {
  CidrText,
  Description,
  Kind,
  Name,
  NAME_RULE,
  NEW_NETWORK,
  RequestedTags,
  SETTINGS,
  TagValue,
  Time,
  Vrf,
} from './networks.ts';
import { PLACEMENT, REALIZATION, TERMS } from './realization.ts';
import { literals, nullable } from '../schema.ts';

// Plans, which compute where networks of given sizes fit before they are created.

export const PlanStrategy = literals(
  ['priority', 'size', 'balanced'],
  'priority (most important first), size (largest first), or balanced (as many as possible); it decides what is placed if not everything fits',
);

const Length = Type.Integer({ minimum: 0, maximum: 128 });
const Hosts = Type.Integer({ minimum: 1, maximum: 2 ** 31 });
const REF_RULE = '1 to 64 letters, digits, and . _ -, unique within the plan';

const Requirement = Type.Object({
  ref: Type.Optional(nullable(Name, `${REF_RULE}; default: the name, or the purpose`)),
  parent_ref: Type.Optional(nullable(Name, 'the ref of the parent container in this plan')),
  name: Type.Optional(nullable(Name, `${NAME_RULE}; with count, -1, -2 … is appended`)),
  kind: Type.Optional(Kind),
  type: Type.Optional(
    nullable(TagValue, 'a type, which becomes a tag; supernet, region, environment, and vpc create a container'),
  ),
  min_hosts: Type.Optional(nullable(Hosts, 'the minimum number of addresses for VMs; IPv6 networks are usually a /64')),
  max_hosts: Type.Optional(nullable(Hosts, 'the maximum number of hosts to plan for, regardless of growth_factor')),
  growth_factor: Type.Optional(
    nullable(
      Type.Number({ minimum: 1, maximum: 100 }),
      'a factor that leaves room for growth, such as 1.5 for 50% more hosts',
    ),
  ),
  prefix_length: Type.Optional(nullable(Length, 'a prefix length such as 24 (instead of a number of hosts)')),
  preferred_size: Type.Optional(nullable(Length, 'an alias of prefix_length')),
  cidr: Type.Optional(nullable(CidrText, 'a specific block to use, such as 10.1.4.0/24')),
  count: Type.Optional(
    nullable(Type.Integer({ minimum: 1, maximum: PLAN_LIMIT }), `a number of networks from 1 to ${PLAN_LIMIT}`),
  ),
  priority: Type.Optional(
    nullable(
      Type.Integer({ minimum: 0, maximum: 1000 }),
      'a whole number from 0 to 1000, where higher is more important; default: 1',
    ),
  ),
  gateway: Type.Optional(
    nullable(literals(['first', 'last', 'none']), 'first (the first host address), last (the last), or none'),
  ),
  sticky_seconds: Type.Optional(SETTINGS.sticky_seconds),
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
      description: `a list of at most 1000 ${what}`,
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
      'a list of at most 3 container levels such as [{"region":["eu","us"]},{"environment":["prd","stg"]}]; ' +
      'the requirements are repeated in each innermost container',
  },
);

export const PlanRequest = Type.Object(
  {
    name: Type.Optional(nullable(Name)),
    description: Type.Optional(nullable(Description)),
    container: Type.Optional(
      nullable(
        Type.String({ minLength: 1, maxLength: 64 }),
        'the id, name, or CIDR of a container; if no container has this CIDR, the plan adds one',
      ),
    ),
    supernet: Type.Optional(nullable(CidrText, 'an alias of container')),
    vrf: Type.Optional(nullable(Vrf)),
    tenant_id: Type.Optional(nullable(TagValue, 'a tenant such as acme; each network gets the tag tenant:acme')),
    strategy: Type.Optional(PlanStrategy),
    declarative: Type.Optional(
      nullable(Type.Boolean(), 'true or false; with true, a requirement that is already met gets no new network'),
    ),
    blueprint: Type.Optional(nullable(Blueprint)),
    requirements: Type.Optional(nullable(Requirements)),
    pools: Type.Optional(nullable(Requirements, 'an alias of requirements')),
  },
  {
    description:
      'a JSON object such as {"container":"10.0.0.0/16","requirements":[{"purpose":"customer","min_hosts":1000}]}',
  },
);
export type PlanRequest = Static<typeof PlanRequest>;

export const PlanApplication = Type.Object(
  { ...PLACEMENT, account: REQUESTED_METADATA.account, region: REQUESTED_METADATA.region, ...TERMS },
  {
    description:
      'a JSON object that applies to all networks, such as {"realize":true,"provider":"aws","dry_run":false}',
  },
);
export type PlanApplication = Static<typeof PlanApplication>;

const Ref = Type.String({ description: 'the ref of the requirement' });
const OptionalRef = (description: string) => nullable(Type.String(), description);

export const PlannedBlock = Type.Object({
  id: Type.String({ description: 'the ID that the network or container has once it is created' }),
  ref: Ref,
  parent_ref: OptionalRef('the ref of the parent container in this plan'),
  kind: Kind,
  cidr: Type.String(),
  name: Type.String(),
  purpose: Type.String(),
  priority: Type.Integer(),
  existing: Type.Optional(
    Type.Literal(true, { description: 'only in a declarative plan: it exists and stays as it is' }),
  ),
  realization: REALIZATION.realization,
});
export type PlannedBlock = Static<typeof PlannedBlock>;

const PLAN = {
  name: Type.String(),
  container: nullable(Type.String(), 'the CIDR that contains the plan'),
  vrf: Type.String(),
  strategy: PlanStrategy,
  complete: Type.Boolean({ description: 'whether all requirements were placed' }),
} as const;

export const Plan = Type.Object({
  ...PLAN,
  blocks: Type.Array(PlannedBlock, {
    description: 'the blocks of the plan, each container before its children',
  }),
  realization_problem: Type.Optional(
    Type.String({ description: 'only for a new plan: why the subnets of its requirements cannot be proposed' }),
  ),
  unsatisfied: Type.Array(
    Type.Object({
      ref: Ref,
      prefix_length: Type.Integer({ description: 'the prefix length that the requirement needs' }),
      reason: literals(
        ['no_room', 'not_free', 'no_parent'],
        'no_room: no free block is large enough; not_free: its cidr is in use or outside the container; no_parent: its container was not placed',
      ),
      fits: nullable(Type.Integer(), 'the prefix length of the largest block that still fits'),
    }),
  ),
  missing: Type.Array(
    Type.Object({
      parent_ref: OptionalRef('the ref of a container in this plan; null for the container of the whole plan'),
      prefix_length: Type.Integer(),
    }),
    {
      description:
        'the smallest change that would make everything fit: one more free block of this size in a container',
    },
  ),
});
export type Plan = Static<typeof Plan>;

const SAVED = {
  id: Type.String(),
  status: literals(['open', 'applied'], 'open, or applied once its networks have been added'),
  description: Type.String(),
  created_at: Time,
  updated_at: Time,
  user: Type.String({ description: 'who created or applied the plan' }),
} as const;

export const SavedPlan = Type.Object({ ...SAVED, ...Plan.properties, dry_run: REALIZATION.dry_run });
export type SavedPlan = Static<typeof SavedPlan>;

export const ListedPlan = Type.Object({
  ...SAVED,
  ...PLAN,
  block_count: Type.Integer({ description: 'how many networks and containers it adds' }),
});
export type ListedPlan = Static<typeof ListedPlan>;
export const PlanList = Type.Array(ListedPlan);
