import type { Static } from 'typebox';
import * as Type from 'typebox';
import {
  DRIFT_ACTIONS,
  DRIFT_KIND_WORDS,
  DRIFT_SEVERITIES,
  PROPOSAL_LIMIT,
  REMEDIES,
  REMEDY_LIMIT,
} from '../wording/drift-words.ts';
import { Time, Vrf } from './networks.ts';
import { Confirmation, REASON } from './realization.ts';
import { Name, nullable } from '../schema.ts';

// Drift between the providers and ippool, and its remedies.

function oneOf<const Value extends string>(values: readonly Value[]) {
  const literals = values.map((value) => Type.Literal(value));
  return Type.Unsafe<Value>(Type.Union(literals, { description: `one of ${values.join(', ')}` }));
}

function countsOf<const Value extends string>(values: readonly Value[]) {
  const counts = Object.fromEntries(values.map((value) => [value, Type.Integer()]));
  return Type.Unsafe<Record<Value, number>>(Type.Object(counts));
}

function text(what: string, maxLength = 255) {
  return Type.String({ minLength: 1, maxLength, description: `${what} (1 to ${maxLength} characters)` });
}

const Kind = oneOf(DRIFT_KIND_WORDS);
const Severity = oneOf(DRIFT_SEVERITIES);
const Remedy = oneOf(REMEDIES);
const Action = oneOf(DRIFT_ACTIONS);
const Texts = Type.Record(Type.String(), Type.String());
const OrNone = nullable(Type.String());
const PLACE = { provider: Type.String(), account: Type.String(), region: Type.String() } as const;
const ObservationKey = text('the key of an observed resource', 64);

const ObservedSide = Type.Object({
  key: Type.String(),
  ...PLACE,
  kind: Type.String({ description: 'network, subnet, or address' }),
  id: Type.String({ description: "the provider's ID of the resource" }),
  name: OrNone,
  addresses: Type.Array(Type.String(), { description: 'its CIDRs, or its address' }),
  tags: Texts,
  mac: OrNone,
  vm_id: OrNone,
  last_seen: Time,
  stale: Type.Boolean({ description: 'true if the provider no longer reports the resource' }),
});
export type ObservedSide = Static<typeof ObservedSide>;

const DesiredSide = Type.Object({
  kind: Type.String({ description: 'network or container' }),
  network_id: Type.String(),
  cidr: Type.String(),
  name: OrNone,
  account: OrNone,
  region: OrNone,
  labels: Texts,
  allocation: nullable(Type.Object({ ip: Type.String(), vm_id: OrNone, hostname: OrNone, mac: OrNone })),
});

export const Drift = Type.Object({
  id: Type.String({ description: 'stable for as long as the drift exists' }),
  kind: Kind,
  severity: Severity,
  vrf: Type.String(),
  subject: Type.String({ description: 'the CIDR or the address' }),
  problem: Type.String(),
  observed: nullable(ObservedSide, 'what the provider reports; null if no provider reports anything there'),
  desired: nullable(DesiredSide, 'what ippool expects; null if it has nothing there'),
  overlaps: nullable(ObservedSide, 'the other resource, if two observed resources overlap'),
  remedy: Type.Optional(Type.String({ description: 'for a conflict: what ends it, in words' })),
  command: Type.Optional(Type.String({ description: 'for a conflict: the command that diagnoses the VM' })),
  remedies: Type.Array(Remedy, { description: 'the applicable remedies, the usual choice first' }),
  action: nullable(Action, 'the change that can be proposed to make the provider match ippool'),
  proposal: nullable(Type.String(), 'the id of its open proposal'),
  ignored: nullable(Type.Object({ reason: Type.String(), until: Time, by: Type.String() })),
});
export type Drift = Static<typeof Drift>;
export const DriftList = Type.Array(Drift);

export const DriftSummary = Type.Object({
  total: Type.Integer({ description: 'excludes ignored drift, as do by_severity and by_kind' }),
  ignored: Type.Integer(),
  by_severity: countsOf(DRIFT_SEVERITIES),
  by_kind: countsOf(DRIFT_KIND_WORDS),
});
export type DriftSummary = Static<typeof DriftSummary>;

export const IgnoreRequest = Type.Object(
  {
    reason: text('a string', 1000),
    until: Type.String({ description: 'a date or a time in the future, such as 2030-01-31' }),
  },
  { description: 'a JSON object such as {"reason":"lab migration","until":"2030-01-31"}' },
);
export type IgnoreRequest = Static<typeof IgnoreRequest>;

export const RemedyRequest = Type.Object(
  {
    remedy: Remedy,
    ids: Type.Optional(
      Type.Array(text('an id', 64), {
        minItems: 1,
        maxItems: REMEDY_LIMIT,
        description: `a list of 1 to ${REMEDY_LIMIT} ids; default: every open drift that the query selects`,
      }),
    ),
    dry_run: Type.Optional(Type.Boolean({ description: 'true or false; default: true (nothing is changed)' })),
  },
  { description: 'a JSON object such as {"remedy":"import","dry_run":false}' },
);
export type RemedyRequest = Static<typeof RemedyRequest>;

const RemedyResult = Type.Object({
  id: Type.String(),
  subject: OrNone,
  outcome: oneOf(['applied', 'unchanged', 'failed']),
  description: Type.String({ description: 'what was done or would be done, or why it could not be done' }),
  code: nullable(Type.String(), 'the error code, if it failed'),
});
export type RemedyResult = Static<typeof RemedyResult>;

export const RemedyReport = Type.Object({
  dry_run: Type.Boolean(),
  applied: Type.Integer(),
  unchanged: Type.Integer({ description: 'drifts that no longer exist' }),
  failed: Type.Integer(),
  remaining: Type.Integer({ description: 'if greater than 0, repeat the request to process the rest' }),
  further_addresses: Type.Integer({
    description: 'in a dry run of import: the number of addresses in use in the networks that would be added',
  }),
  results: Type.Array(RemedyResult, { description: `at most ${REMEDY_LIMIT} of each outcome` }),
});
export type RemedyReport = Static<typeof RemedyReport>;

export const DriftProposalRequest = Type.Object(
  { action: Action, ids: RemedyRequest.properties.ids, dry_run: RemedyRequest.properties.dry_run, ...REASON },
  { description: 'a JSON object such as {"action":"create_subnet","dry_run":false}' },
);
export type DriftProposalRequest = Static<typeof DriftProposalRequest>;

const DriftProposalResult = Type.Object({
  ...RemedyResult.properties,
  outcome: oneOf(['proposed', 'unchanged', 'failed']),
  proposal: nullable(Type.String(), "the proposal's ID; null in a dry run, unless the proposal is already open"),
  confirmation: nullable(Confirmation),
});
export type DriftProposalResult = Static<typeof DriftProposalResult>;

export const DriftProposalReport = Type.Object({
  dry_run: Type.Boolean(),
  proposed: Type.Integer(),
  unchanged: Type.Integer({ description: 'drifts that have an open proposal, or no longer exist' }),
  failed: Type.Integer(),
  remaining: Type.Integer({ description: 'if greater than 0, repeat the request to process the rest' }),
  results: Type.Array(DriftProposalResult, { description: `at most ${PROPOSAL_LIMIT} of each outcome` }),
});
export type DriftProposalReport = Static<typeof DriftProposalReport>;

export const LinkRequest = Type.Object(
  {
    observation: ObservationKey,
    network: text('the id, name, or CIDR of a network or container', 64),
    vrf: Type.Optional(Vrf),
  },
  { description: 'a JSON object with observation and network' },
);
export type LinkRequest = Static<typeof LinkRequest>;

export const Link = Type.Object({
  network_id: Type.String(),
  vrf: Type.String(),
  cidr: Type.String(),
  observation: Type.String(),
  ...PLACE,
  resource_id: Type.String(),
  linked_at: Time,
});
export type Link = Static<typeof Link>;
export const LinkList = Type.Array(Link);

export const MappingRequest = Type.Object(
  { observation: ObservationKey, vrf: nullable(Vrf, 'the name of a VRF, or null to let the rules decide') },
  { description: 'a JSON object with observation and vrf' },
);
export type MappingRequest = Static<typeof MappingRequest>;

export const Mapping = Type.Object({
  observation: Type.String(),
  ...PLACE,
  id: Type.String({ description: "the provider's ID of the resource" }),
  name: OrNone,
  vrf: Type.String(),
  mapped_by: oneOf(['link', 'hand', 'rule', 'default']),
});
export type Mapping = Static<typeof Mapping>;
export const MappingList = Type.Array(Mapping);

export const DriftRule = Type.Object(
  {
    name: Name,
    kind: Type.Optional(Kind),
    provider: Type.Optional(text('the name of a provider')),
    account: Type.Optional(text('the key of an account')),
    region: Type.Optional(text('a region')),
    tag: Type.Optional(text('the name of a tag, or its name and value such as env=prod')),
    to_vrf: Type.Optional(
      Type.String({
        pattern: '^(?:[A-Za-z0-9._-]|\\{(?:provider|account|region|id)\\}){1,64}$',
        description: 'the name of a VRF, which may contain {provider}, {account}, {region}, and {id}',
      }),
    ),
    severity: Type.Optional(Severity),
    unseen_days: Type.Optional(
      Type.Integer({ minimum: 1, maximum: 30, description: 'a whole number of days from 1 to 30' }),
    ),
  },
  { description: 'a JSON object such as {"name":"labs","tag":"env=lab","severity":"info"}' },
);
export type DriftRule = Static<typeof DriftRule>;
export const DriftRuleList = Type.Array(DriftRule);
