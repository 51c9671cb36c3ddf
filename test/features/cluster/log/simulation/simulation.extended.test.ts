import { describe, it } from 'node:test';
import { Bloom } from '../../../../../src/core/store/history-index/bloom.ts';
import { SEED } from '../../../../faults/random.ts';
import { sized } from '../../../../support/size.ts';
import { withoutThreads } from './virtual-time.ts';

withoutThreads();
const { Cluster } = await import('./cluster.ts');

const ROUNDS = Number(process.env.IPPOOL_ROUNDS ?? sized(4, 40));

/** Half a minute of a cluster in which everything goes wrong that can. */
async function storm(seed: number): Promise<Iterable<string>> {
  const cluster = new Cluster(seed, {}, ROUNDS === 1);
  const { time, random, climate, shelf } = cluster;
  await time.run(async () => {
    for (const id of ['n1', 'n2', 'n3'].slice(0, 1 + random.below(3))) cluster.start(id);
    await time.pass(() => [...cluster.nodes.values()].some(({ isOpen }) => isOpen));
    for (let second = 0; second < 30; second++) {
      if (second % 5 === 0) {
        Object.assign(climate, {
          lost: random.pick([0, 0, 0.02, 0.2]),
          slow: random.pick([0, 0.05, 0.3]),
          copied: random.pick([0, 0.1]),
        });
        shelf.isFull = random.below(12) === 0;
      }
      if (random.below(10) === 0) shelf.compact();
      const node = random.pick([...cluster.nodes.values()]);
      const fate = random.below(30);
      if (fate === 0) cluster.kill(node);
      if (fate === 0 || fate === 1) cluster.start(node.id); // two processes with one id, unless the first was killed
      if (fate === 2) node.suspendedUntil = time.now + random.below(20_000);
      for (let request = 0; request < 12; request++) {
        cluster.request(random.pick([...cluster.nodes.values()]));
        await time.pass(random.below(160));
      }
    }
    await cluster.settle();
  });
  return cluster.outcomes.values();
}

describe(`a simulated cluster, seed ${SEED}`, () => {
  it(`a simulated cluster keeps its consistency guarantees through ${ROUNDS} rounds of random faults`, async (t) => {
    t.mock.method(Bloom.prototype, 'text', () => Promise.resolve('')); // half of the time, and no part of the simulation
    const counts: Record<string, number> = {};
    for (let round = 0; round < ROUNDS; round++) {
      const outcomes = await storm(SEED + round).catch((error: unknown) => {
        const repeat = `IPPOOL_SEED=${SEED + round} IPPOOL_ROUNDS=1 repeats it`;
        throw new Error(`${repeat}: ${(error as Error).message}`, { cause: error });
      });
      for (const outcome of outcomes) counts[outcome] = (counts[outcome] ?? 0) + 1;
    }
    t.diagnostic(JSON.stringify(counts));
  });
});
