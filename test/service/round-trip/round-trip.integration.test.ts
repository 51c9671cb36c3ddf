import { it } from 'node:test';
import { Site } from '../../store/etcd/site.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { checkClusterTrip } from './cluster-trip.ts';
import { randomState } from './random-state.ts';

it('export and import give the same bytes through a data folder and a cluster', { skip: missingEtcd() }, async (t) => {
  const site = await Site.start();
  t.after(() => site.stop());
  for (const seed of [3, 4, 5]) await checkClusterTrip(site, randomState(seed));
});
