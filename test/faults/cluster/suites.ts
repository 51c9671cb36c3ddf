import { etcdBinary } from '../../support/programs/etcd-binary.ts';
import { pgBouncerPrograms } from '../../support/programs/pgbouncer.ts';
import { requestedPostgres } from '../../support/programs/postgres-programs.ts';
import type { Cluster } from './cluster.ts';
import { EtcdCluster } from './etcd/cluster.ts';
import { KILLS } from './etcd/kills.ts';
import { PARTITIONS } from './etcd/partitions.ts';
import { PAUSES } from './etcd/pauses.ts';
import { STORAGE } from './etcd/storage.ts';
import { CLOCK } from './faults/clock.ts';
import type { Fault } from './faults/fault.ts';
import { LATE } from './faults/late.ts';
import { NODES } from './faults/nodes.ts';
import { BOUNCER } from './postgres/bouncer.ts';
import { PostgresCluster } from './postgres/cluster.ts';
import { FAILOVER } from './postgres/failover.ts';
import { OTHERS } from './postgres/others.ts';
import { SERVER } from './postgres/server.ts';
import { STATEMENTS } from './postgres/statements.ts';
import type { ProgramOf } from './service.ts';

/** The same clients and checks for every database. */
export interface Suite {
  /** In the order in which they strike. The guide of the database has a row for each. */
  readonly faults: readonly Fault[];
  /** Downloads what is missing: the package mirror is not reachable from inside the namespaces. */
  readonly prepare: () => void;
  readonly start: (program: ProgramOf) => Promise<Cluster>;
}

export const SUITES = {
  etcd: {
    faults: [...NODES, ...KILLS, ...PAUSES, ...PARTITIONS, ...STORAGE, ...CLOCK, ...LATE],
    prepare: etcdBinary,
    start: (program) => EtcdCluster.start(program),
  },
  postgres: {
    faults: [...NODES, ...SERVER, ...BOUNCER, ...FAILOVER, ...STATEMENTS, ...OTHERS, ...CLOCK, ...LATE],
    prepare: () => {
      pgBouncerPrograms();
      requestedPostgres();
    },
    start: (program) => PostgresCluster.start(program),
  },
} as const satisfies Record<string, Suite>;
