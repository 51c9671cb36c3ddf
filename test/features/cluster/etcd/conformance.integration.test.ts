import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { databaseConformance } from '../log/database.conformance.ts';
import { Site } from './site.ts';

if (!missingEtcd()) {
  databaseConformance('etcd', async () => {
    const site = await Site.start();
    return {
      place: () => site.prefix(),
      engine: (prefix) => site.engine(prefix),
      store: (t, prefix) => site.store(t, { prefix }),
      compact: async () => site.gateway.compact(Number((await site.gateway.status()).revision)),
      stop: () => site.stop(),
    };
  });
}
