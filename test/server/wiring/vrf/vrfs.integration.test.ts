import { describe, it } from 'node:test';
import { SEED } from '../../../faults/random.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { checkVrfs } from './property.ts';
import { onEtcd, onJournal } from './services.ts';

// The whole service, with real stores and restarts. vrfs.faults.test.ts is the long form.

describe('a service with two VRFs that have the same CIDRs', () => {
  it('a single server with the same CIDRs in two VRFs matches a reference model during random operations and restarts', async () => {
    await checkVrfs({ open: onJournal, seeds: 2, seed: SEED, restarts: 300 });
  });

  it(
    'a two-node cluster on etcd with the same CIDRs in two VRFs matches a reference model during random operations',
    { skip: missingEtcd() },
    async () => {
      await checkVrfs({ open: onEtcd, seeds: 1, seed: SEED, restarts: 30 });
    },
  );
});
