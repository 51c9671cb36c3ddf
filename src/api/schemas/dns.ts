import type { Static } from 'typebox';
import { nullable } from '../schema.ts';
import * as Type from 'typebox';

const DnsZone = Type.Object({
  zone: Type.String(),
  names: Type.Integer({ description: 'how many names the pool has for this zone' }),
  lag_seconds: Type.Number({ description: 'how long the zone has been behind the pool, or unreachable' }),
  error: nullable(Type.String(), 'why the zone is not being updated, and the remedy'),
  failed_names: Type.Integer({ description: 'names that cannot be updated, because of a conflict or a refusal' }),
  problems: Type.Array(Type.String(), { description: 'the cause and the remedy for the first 20 of these names' }),
  problem_details: Type.Array(
    Type.Object({
      name: Type.String(),
      ip: Type.Optional(
        Type.String({ description: 'the first address that is left out, if another tenant has the name' }),
      ),
    }),
    { description: 'the subject of each entry of problems, in the same order' },
  ),
});
export type DnsZone = Static<typeof DnsZone>;

export const DnsStatus = Type.Object({
  server: nullable(Type.String(), 'host and port; null without --dns-server'),
  active: Type.Boolean({ description: 'whether this node sends the updates; in a cluster, only one node does' }),
  zones: Type.Array(DnsZone, { description: 'empty unless this node is active' }),
});
export type DnsStatus = Static<typeof DnsStatus>;
