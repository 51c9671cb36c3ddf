import type { Static } from 'typebox';
import * as Type from 'typebox';
import { DAY_SECONDS } from '../../base/time-units.ts';
import { DRIFT_SEVERITIES } from '../wording/drift-words.ts';
import { Time } from './networks.ts';
import { ACTION_KINDS, APPROVAL_WORDS, PROPOSAL_STATUS_WORDS } from '../wording/proposal-words.ts';
import { Name, nullable, UNPRINTABLE } from '../schema.ts';

// Changes that await approval, and the policies that decide how many approvals they need.

function oneOf<const Value extends string>(values: readonly Value[]) {
  return Type.Unsafe<Value>(Type.Enum([...values], { description: `one of ${values.join(', ')}` }));
}

/** A text that approvers read. It allows only printable characters, so it cannot move a terminal's cursor or reverse adjacent text. */
function line(what: string, least: number, most: number) {
  const description = `${what} (${least} to ${most} printable characters)`;
  return Type.String({ pattern: `^[^${UNPRINTABLE}]{${least},${most}}$`, description });
}

const OrNone = nullable(Type.String());
const Reason = line('a string', 1, 1000);
const TagName = line('the name of a tag', 1, 128);
const SIGNATURE = { by: Type.String(), at: Time } as const;

const SentCall = Type.Object({
  call: Type.Integer({ description: 'the number of the call, starting at 1' }),
  operation: Type.String(),
  at: Time,
  outcome: nullable(Type.String(), 'ok, throttled, refused, unsent, or unknown; null if no outcome is recorded'),
  provider_request_id: nullable(Type.String(), "identifies the call in the provider's logs"),
  reason: OrNone,
});

export const Proposal = Type.Object({
  id: Type.String({ description: 'empty in a dry run' }),
  status: oneOf(PROPOSAL_STATUS_WORDS),
  kind: oneOf(ACTION_KINDS),
  description: Type.String({ description: 'a human-readable description of the change' }),
  action: Type.Record(Type.String(), Type.Unknown(), {
    description:
      'the change in machine-readable form: provider, account, region, cidr, and fields that depend on its kind',
  }),
  calls: Type.Array(Type.Object({ operation: Type.String(), detail: Type.String() }), {
    description: 'the provider API calls that the change requires',
  }),
  reason: OrNone,
  drift: nullable(Type.String(), 'the ID of the drift that led to this proposal'),
  severity: nullable(oneOf(DRIFT_SEVERITIES), 'the severity of that drift'),
  plan: nullable(Type.String(), 'the plan that led to this proposal'),
  proposed_by: Type.String(),
  proposed_at: Time,
  expires_at: Time,
  required: Type.Integer({ description: 'the number of different users who must approve: 0, 1, or 2' }),
  policy: nullable(Type.String(), 'the policy that sets required; null if no policy matches'),
  approvals: Type.Array(Type.Object(SIGNATURE)),
  cannot_approve: nullable(Type.String(), 'why the caller cannot approve the proposal; null if the caller can'),
  waiting: nullable(Type.String(), 'why an approved proposal is not progressing; otherwise null'),
  comments: Type.Array(Type.Object({ ...SIGNATURE, text: Type.String() })),
  sent: Type.Array(SentCall, { description: 'the calls sent so far' }),
  ended: nullable(Type.Object({ ...SIGNATURE, reason: OrNone, subnet: OrNone }), 'null if no end is recorded'),
});
export type Proposal = Static<typeof Proposal>;
export const ProposalList = Type.Array(Proposal);

export const ProposalRequest = Type.Object(
  {
    kind: oneOf(['delete_subnet', 'tag_subnet']),
    observation: line('the key of an observed subnet', 1, 64),
    tags: Type.Optional(
      Type.Record(Type.String(), line('the value of a tag', 0, 255), {
        propertyNames: TagName,
        maxProperties: 50,
        description: 'an object of at most 50 tags to set, with names of 1 to 128 printable characters',
      }),
    ),
    untags: Type.Optional(Type.Array(TagName, { maxItems: 50, description: 'a list of at most 50 tags to remove' })),
    reason: Type.Optional(Reason),
    dry_run: Type.Optional(Type.Boolean({ description: 'true or false; default: true (nothing is proposed)' })),
  },
  { description: 'a JSON object such as {"kind":"tag_subnet","observation":"res-…","tags":{"team":"web"}}' },
);
export type ProposalRequest = Static<typeof ProposalRequest>;

export const Proposed = Type.Object({
  dry_run: Type.Boolean(),
  is_new: Type.Boolean({ description: 'false if an identical proposal was already open; that proposal is returned' }),
  proposal: Proposal,
});
export type Proposed = Static<typeof Proposed>;

export const ReasonRequest = Type.Object(
  { reason: Type.Optional(Reason) },
  { description: 'a JSON object such as {"reason":"still in use"}' },
);

export const CommentRequest = Type.Object(
  { text: Reason },
  { description: 'a JSON object such as {"text":"after the release"}' },
);

const Size = Type.Number({ minimum: 1, description: 'a number of addresses, at least 1; a /24 has 256' });

export const Policy = Type.Object(
  {
    name: Name,
    provider: Type.Optional(line('the name of a provider', 1, 255)),
    account: Type.Optional(line('the key of an account', 1, 255)),
    severity: Type.Optional(oneOf(DRIFT_SEVERITIES)),
    kind: Type.Optional(oneOf(ACTION_KINDS)),
    min_size: Type.Optional(Size),
    max_size: Type.Optional(Size),
    approvals: Type.Optional(oneOf(APPROVAL_WORDS)),
    expires_seconds: Type.Optional(
      Type.Integer({
        minimum: 60,
        maximum: 90 * DAY_SECONDS,
        description: 'a whole number of seconds from 60 to 7776000 (90 days)',
      }),
    ),
    may_delete: Type.Optional(
      Type.Array(line("the provider's id of a subnet", 1, 255), {
        maxItems: 100,
        description:
          'a list of at most 100 IDs of subnets that may be deleted even if ippool did not create them or they are not empty',
      }),
    ),
  },
  { description: 'a JSON object such as {"name":"deletions","kind":"delete_subnet","approvals":"two"}' },
);
export type Policy = Static<typeof Policy>;
export const PolicyList = Type.Array(Policy);
