import { startEtcd } from '../../support/programs/etcd.ts';
import type { Options } from '../options.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';
import { type Contention, contentionTable, measureContention } from './contention.ts';
import { type HeldByCluster, heldByClusterTable, measureHeldByCluster } from './full-start.ts';
import { measureEtcdRates } from './etcd-rates.ts';
import { type Rates, ratesTable } from './rates.ts';
import { NODES } from './nodes.ts';
import { measureRecovery, type Recovery, recoveryTable } from './recovery.ts';
import { Workers } from './workers.ts';

interface Result {
  readonly rates: Rates;
  readonly contention: Contention;
  readonly recovery: Recovery;
  readonly held: HeldByCluster;
}

/** Three members and three nodes on this machine. */
async function measure(options: Options, progress: Progress): Promise<Result> {
  const etcd = await startEtcd({ members: 3 });
  const workers = await Workers.start(NODES);
  try {
    return {
      rates: await measureEtcdRates(etcd, workers, options, progress),
      contention: await measureContention(etcd, workers, options, progress),
      recovery: await measureRecovery(etcd, options, progress),
      held: await measureHeldByCluster(options, progress),
    };
  } finally {
    workers.close();
    await etcd.stop();
  }
}

function tables({ rates, contention, recovery, held: allocation }: Result): Table[] {
  return [ratesTable(rates), contentionTable(contention), recoveryTable(recovery), heldByClusterTable(allocation)];
}

export const cluster: Suite<Result> = { measure, tables };
