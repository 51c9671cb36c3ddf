import { it } from 'node:test';
import { Site } from '../../features/cluster/etcd/site.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { checkClusterTrip } from './cluster-trip.ts';
import { randomState } from './random-state.ts';

it('data imported into a cluster is exported again byte for byte', { skip: missingEtcd() }, async (t) => {
  const site = await Site.start();
  t.after(() => site.stop());
  for (const seed of [3, 4, 5]) await checkClusterTrip(site, randomState(seed));
});
