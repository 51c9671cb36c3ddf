import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Text } from './networks.ts';

// What an operator should look at.

const Severity = Type.Union([Type.Literal('error'), Type.Literal('warning'), Type.Literal('info')]);

export const Subject = Type.Object({
  kind: Type.Union([
    Type.Literal('network'),
    Type.Literal('container'),
    Type.Literal('allocation'),
    Type.Literal('reservation'),
  ]),
  id: Type.String(),
  vrf: Type.String(),
  at: Type.String({ description: 'a CIDR, an address, or a range' }),
});

export const Finding = Type.Object({
  id: Type.String({ description: 'the same as long as the problem lasts' }),
  rule: Type.String({ description: 'such as duplicate_mac' }),
  severity: Severity,
  objects: Type.Array(Subject, { description: 'at most 10' }),
  problem: Type.String(),
  remedy: Type.String(),
  command: Type.String({ description: 'the command that helps; words in capitals are for you to replace' }),
});
export type Finding = Static<typeof Finding>;

export const CheckReport = Type.Object({
  findings: Type.Array(Finding, { description: 'the most severe first; at most 1000 of each rule' }),
  counts: Type.Object(
    { error: Type.Integer(), warning: Type.Integer(), info: Type.Integer() },
    { description: 'all findings, also those that are not listed' },
  ),
  networks: Type.Integer({ description: 'how many were checked' }),
  allocations: Type.Integer({ description: 'how many were checked' }),
});
export type CheckReport = Static<typeof CheckReport>;

export const Recommendation = Type.Object({
  id: Type.String({ description: 'the same as long as it is recommended' }),
  kind: Type.Union(
    [
      Type.Literal('resize'),
      Type.Literal('allocate'),
      Type.Literal('reclaim'),
      Type.Literal('consolidate'),
      Type.Literal('defragment'),
    ],
    { description: 'resize, allocate, reclaim, consolidate, or defragment' },
  ),
  score: Type.Integer({ description: 'up to 100, which is urgent' }),
  reasons: Type.Array(Type.String()),
  objects: Type.Array(Subject),
  command: Type.String({ description: 'the command that does it, or shows what it would do' }),
  plan: Type.Array(
    Type.Object({
      description: Type.String(),
      method: Type.Union([Type.Literal('POST'), Type.Literal('DELETE')]),
      path: Type.String(),
      body: Type.Optional(Type.Record(Type.String(), Type.Unknown())),
    }),
    { description: 'the requests that carry it out, in order; empty: it takes a decision first' },
  ),
});
export type Recommendation = Static<typeof Recommendation>;
export const RecommendationList = Type.Array(Recommendation);

export const DismissRequest = Type.Object(
  { reason: Type.String({ ...Text(1000, 'a non-empty text'), minLength: 1 }) },
  { description: 'a JSON object such as {"reason":"kept for the next rack"}' },
);
