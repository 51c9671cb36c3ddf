import { describe, it } from 'node:test';
import { SEED } from '../../faults/random.ts';
import { Site } from '../../features/cluster/etcd/site.ts';
import { missingEtcd } from '../../support/programs/etcd-binary.ts';
import { sized } from '../../support/size.ts';
import { AT_ONCE, checkClusterTrip } from './cluster-trip.ts';
import { randomState } from './random-state.ts';
import { checkRoundTrip } from './round-trip.ts';

/** Random states in each test. IPPOOL_ROUNDS=10000 makes a long run. */
const ROUNDS = Number(process.env.IPPOOL_ROUNDS ?? sized(16, 500));
/** States that make the trip at once: most of its time is spent waiting for etcd. */
const AT_A_TIME = 16;

async function checkEverySeed(check: (seed: number) => Promise<void>): Promise<void> {
  let begun = 0;
  const checkRest = async () => {
    while (begun < ROUNDS) {
      const seed = SEED + begun++;
      await check(seed).catch((cause: unknown) => {
        begun = ROUNDS; // stops the other loops
        throw new Error(`IPPOOL_SEED=${seed} IPPOOL_ROUNDS=1 repeats this failure`, { cause });
      });
    }
  };
  await Promise.all(Array.from({ length: AT_A_TIME }, checkRest));
}

describe(`export and import of ${ROUNDS} random states, seed ${SEED}`, () => {
  it('an export of random data is reproduced byte for byte after it is imported into an in-memory server', () =>
    checkEverySeed((seed) => checkRoundTrip(randomState(seed), undefined, seed % 2 === 0 ? AT_ONCE : undefined)));

  it('many random exports are unchanged after import into a cluster', { skip: missingEtcd() }, async (t) => {
    const site = await Site.start();
    t.after(() => site.stop());
    await checkEverySeed((seed) => checkClusterTrip(site, randomState(seed)));
  });
});
