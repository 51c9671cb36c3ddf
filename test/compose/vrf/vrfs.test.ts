import { describe, it, type TestContext } from 'node:test';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { checkVrfs } from './property.ts';
import { onEtcd, onJournal } from './services.ts';

// The whole service, with real stores and restarts, over two VRFs with the same CIDRs. `npm run test:vrfs` runs it 10,000
// times on each store.

function newSeed(context: TestContext): number {
  const seed = Date.now() % 2 ** 31;
  context.diagnostic(`seed ${seed}`);
  return seed;
}

describe('a service with two VRFs that have the same CIDRs', () => {
  it('agrees with the model on a journal, also after restarts', async (context) => {
    await checkVrfs({ open: onJournal, seeds: 2, seed: newSeed(context), restarts: 300 });
  });

  it('agrees with the model on two nodes of an etcd', { skip: missingEtcd() }, async (context) => {
    await checkVrfs({ open: onEtcd, seeds: 1, seed: newSeed(context), restarts: 30 });
  });
});
