import type { Static } from 'typebox';
import * as Type from 'typebox';
import { literals } from '../schema.ts';
import { Text } from './networks.ts';

// The findings of health checks, and recommendations.

const Severity = literals(['error', 'warning', 'info']);

export const Subject = Type.Object({
  kind: literals(['network', 'container', 'allocation', 'reservation']),
  id: Type.String(),
  vrf: Type.String(),
  at: Type.String({ description: 'a CIDR, an address, or a range' }),
});

export const Finding = Type.Object({
  id: Type.String({ description: 'stable for as long as the problem exists' }),
  rule: Type.String({ description: 'such as duplicate_mac' }),
  severity: Severity,
  objects: Type.Array(Subject, { description: 'at most 10' }),
  problem: Type.String(),
  remedy: Type.String(),
  command: Type.String({ description: 'a command that helps to fix the problem; replace the uppercase placeholders' }),
});
export type Finding = Static<typeof Finding>;

export const CheckReport = Type.Object({
  findings: Type.Array(Finding, { description: 'most severe first; at most 1000 per rule' }),
  counts: Type.Object(
    { error: Type.Integer(), warning: Type.Integer(), info: Type.Integer() },
    { description: 'counts of all findings, including those not listed' },
  ),
  networks: Type.Integer({ description: 'the number checked' }),
  allocations: Type.Integer({ description: 'the number checked' }),
});
export type CheckReport = Static<typeof CheckReport>;

export const Recommendation = Type.Object({
  id: Type.String({ description: 'stable for as long as the recommendation applies' }),
  kind: literals(
    ['resize', 'allocate', 'reclaim', 'consolidate', 'defragment'],
    'resize, allocate, reclaim, consolidate, or defragment',
  ),
  score: Type.Integer({ description: 'urgency, up to 100 (most urgent)' }),
  reasons: Type.Array(Type.String()),
  objects: Type.Array(Subject),
  command: Type.String({ description: 'a command that applies or previews the recommendation' }),
  plan: Type.Array(
    Type.Object({
      description: Type.String(),
      method: literals(['POST', 'DELETE']),
      path: Type.String(),
      body: Type.Optional(Type.Record(Type.String(), Type.Unknown())),
    }),
    { description: 'the requests that apply the recommendation, in order; empty if an operator must decide first' },
  ),
});
export type Recommendation = Static<typeof Recommendation>;
export const RecommendationList = Type.Array(Recommendation);

export const DismissRequest = Type.Object(
  { reason: Type.String({ ...Text(1000, 'a non-empty string'), minLength: 1 }) },
  { description: 'a JSON object such as {"reason":"kept for the next rack"}' },
);
