import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Subject } from './check.ts';

// The result of verification, which checks that the parts of the state are consistent.

export const Conflict = Type.Object({
  kind: Type.Union(
    [
      Type.Literal('duplicate_allocation'),
      Type.Literal('replica_mismatch'),
      Type.Literal('history_mismatch'),
      Type.Literal('lost_address'),
      Type.Literal('allocation_in_inactive_network'),
      Type.Literal('overdue_lease'),
      Type.Literal('long_running_reservation'),
    ],
    { description: 'such as duplicate_allocation' },
  ),
  severity: Type.Union([Type.Literal('high'), Type.Literal('medium'), Type.Literal('low')]),
  object: Type.Union([Subject, Type.Null()], { description: 'null if the conflict concerns the whole service' }),
  problem: Type.String(),
});
export type Conflict = Static<typeof Conflict>;

export const Verified = Type.Object({
  conflicts: Type.Array(Conflict, { description: 'at most 100 of each kind' }),
  count: Type.Integer({ description: 'the total number of conflicts' }),
  networks: Type.Integer({ description: 'the number checked' }),
  allocations: Type.Integer({ description: 'the number checked' }),
  compared: Type.Integer({
    description: 'the number of allocations compared with the history, a sample from each network',
  }),
  replicas: Type.Union([Type.Object({ same: Type.Integer(), different: Type.Integer() }), Type.Null()], {
    description:
      'the number of other nodes with the same and with a different checksum; null for a single node or a limited token',
  }),
});
export type Verified = Static<typeof Verified>;
