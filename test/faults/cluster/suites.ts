import { cached } from '../../support/programs/cache.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { missingPgBouncer } from '../../support/programs/pgbouncer.ts';
import { missingPostgres } from '../../support/programs/postgres-programs.ts';
import { missingProgram, missingTools } from '../../support/programs/tools.ts';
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
  /** In the order in which they strike. docs/operate/failures.md tells operators about each kind. */
  readonly faults: readonly Fault[];
  /** Why the suite cannot run on this machine, or false. */
  readonly missing: () => string | false;
  readonly start: (program: ProgramOf) => Promise<Cluster>;
}

export const SUITES = {
  etcd: {
    faults: [...NODES, ...KILLS, ...PAUSES, ...PARTITIONS, ...STORAGE, ...CLOCK, ...LATE],
    missing: () => missingForAll() || missingEtcd(),
    start: (program) => EtcdCluster.start(program),
  },
  postgres: {
    faults: [...NODES, ...SERVER, ...BOUNCER, ...FAILOVER, ...STATEMENTS, ...OTHERS, ...CLOCK, ...LATE],
    missing: () =>
      missingForAll() ||
      missingPostgres() ||
      missingPgBouncer() ||
      (process.getuid?.() !== 0 && 'needs root, to run PostgreSQL as another user'),
    start: (program) => PostgresCluster.start(program),
  },
} as const satisfies Record<string, Suite>;

function missingForAll(): string | false {
  const tools = { ip: 'iproute2', iptables: 'iptables', mount: 'mount', unshare: 'util-linux' };
  return missingTools(tools) || missingProgram(() => cached('libfaketime'));
}
