import { describe, it } from 'node:test';
import { SEED } from '../../../faults/random.ts';
import { missingEtcd } from '../../../support/programs/etcd-binary.ts';
import { sized } from '../../../support/size.ts';
import { checkVrfs, RUNS_PER_SEED } from './property.ts';
import { onEtcd, onJournal } from './services.ts';

/** To repeat one seed that failed, set IPPOOL_SEED to it, and IPPOOL_RUNS to 25. */
const RUNS = Number(process.env.IPPOOL_RUNS ?? sized(RUNS_PER_SEED, 10_000));
/** A new service after so many seeds, because its networks and its history grow. */
const SEEDS_PER_SERVICE = 20;
/** `restarts` counts per 10,000 steps. Restarting a node of a cluster is expensive, because it is a process. */
const STORES = [
  { name: 'the journal store', open: onJournal, restarts: 40, skip: false },
  { name: 'two nodes that share etcd', open: onEtcd, restarts: 2, skip: missingEtcd() },
];

describe('a service with two VRFs that have the same CIDRs', () => {
  for (const { name, open, restarts, skip } of STORES) {
    it(
      `a service with the same CIDRs in two VRFs matches a reference model in ${RUNS} random runs on ${name}`,
      { skip },
      async () => {
        const all = Math.ceil(RUNS / RUNS_PER_SEED);
        for (let done = 0; done < all; done += SEEDS_PER_SERVICE) {
          await checkVrfs({ open, restarts, seed: SEED + done, seeds: Math.min(SEEDS_PER_SERVICE, all - done) });
        }
      },
    );
  }
});
