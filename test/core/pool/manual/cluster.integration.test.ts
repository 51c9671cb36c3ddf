import { describe, it, type TestContext } from 'node:test';
import { formatOfEvent } from '../../../../src/server/wiring/stored-fields.ts';
import type { Reducers } from '../../../../src/core/store/reducers.ts';
import type { Engine } from '../../../../src/features/cluster/log/engine.ts';
import { Site as EtcdSite } from '../../../features/cluster/etcd/site.ts';
import { Site as PostgresSite } from '../../../features/cluster/postgres/site.ts';
import { logStore } from '../../../features/cluster/log/node.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { missingPostgres } from '../../../support/programs/postgres-programs.ts';
import { sized } from '../../../support/size.ts';
import { runSeed, seedsOf } from './run.ts';

/** Small limits, so that each seed writes snapshots. */
const COMPACTION = { segmentBytes: 8000, snapshotBytes: 8000 };

async function runSeeds(t: TestContext, engineOf: (seed: number) => Engine): Promise<void> {
  for (const seed of seedsOf(sized(2, 100))) {
    const storeOf = (reducers: Reducers, node: number) =>
      logStore(t, engineOf(seed), { reducers, node: `n${node}`, formatOfEvent, ...COMPACTION });
    await runSeed(seed, { nodes: 2, storeOf });
  }
}

describe('two nodes', () => {
  it(
    'two nodes on etcd answer random requests with addresses that follow the documented allocation rules',
    { skip: missingEtcd() },
    async (t) => {
      const site = await EtcdSite.start({ flags: ['--unsafe-no-fsync'] });
      await runSeeds(t, (seed) => site.engine(`/seed/${seed}/`)).finally(() => site.stop());
    },
  );

  it(
    'two nodes on PostgreSQL answer random requests with addresses that follow the documented allocation rules',
    { skip: missingPostgres() },
    async (t) => {
      const site = await PostgresSite.start();
      await runSeeds(t, (seed) => site.engine(`seed_${seed}`)).finally(() => site.stop());
    },
  );
});
