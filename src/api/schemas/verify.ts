import type { Static } from 'typebox';
import { literals, nullable } from '../schema.ts';
import * as Type from 'typebox';
import { Subject } from './check.ts';

// The result of verification, which checks that the parts of the state are consistent.

export const Conflict = Type.Object({
  kind: literals(
    [
      'duplicate_allocation',
      'replica_mismatch',
      'history_mismatch',
      'lost_address',
      'allocation_in_inactive_network',
      'overdue_lease',
      'long_running_reservation',
    ],
    'such as duplicate_allocation',
  ),
  severity: literals(['high', 'medium', 'low']),
  object: nullable(Subject, 'null if the conflict concerns the whole service'),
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
  replicas: nullable(
    Type.Object({ same: Type.Integer(), different: Type.Integer() }),
    'the number of other nodes with the same and with a different checksum; null for a single node or a limited token',
  ),
});
export type Verified = Static<typeof Verified>;
