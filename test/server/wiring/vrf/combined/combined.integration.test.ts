import { describe, it } from 'node:test';
import { SEED } from '../../../../faults/random.ts';
import { Site as EtcdSite } from '../../../../features/cluster/etcd/site.ts';
import { Site as PostgresSite } from '../../../../features/cluster/postgres/site.ts';
import { missingEtcd } from '../../../../support/programs/etcd-binary.ts';
import { missingPostgres } from '../../../../support/programs/postgres-programs.ts';
import { sized } from '../../../../support/size.ts';
import { assertAllStepsTaken, checkSequences } from './run.ts';
import { type Cleanup, onCluster, onJournal } from './sites.ts';

const ON_CLUSTERS = Number(process.env.IPPOOL_ROUNDS ?? sized(5, 200));

describe('random sequences of all features in two VRFs', () => {
  it('random operations of every kind in two VRFs give the same results with the journal store as in a reference model', async () => {
    assertAllStepsTaken(await checkSequences(onJournal, SEED, 80, 16));
  });

  it(
    'random operations in two VRFs give the same results on two etcd nodes as in a reference model',
    { skip: missingEtcd() },
    async (t) => {
      const site = await EtcdSite.start({ flags: ['--unsafe-no-fsync'] }); // nothing here cuts the power
      t.after(() => site.stop());
      const open = (cleanup: Cleanup) => {
        const prefix = site.prefix();
        return onCluster(cleanup, () => site.engine(prefix));
      };
      await checkSequences(open, SEED, ON_CLUSTERS);
    },
  );

  it(
    'random operations in two VRFs give the same results on PostgreSQL nodes as in a reference model',
    { skip: missingPostgres() },
    async (t) => {
      const site = await PostgresSite.start();
      t.after(() => site.stop());
      const open = (cleanup: Cleanup) => {
        const schema = site.schema();
        return onCluster(cleanup, () => site.engine(schema));
      };
      await checkSequences(open, SEED, ON_CLUSTERS);
    },
  );
});
