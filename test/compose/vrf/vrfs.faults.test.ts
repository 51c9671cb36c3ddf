import { parseArgs } from 'node:util';
import { checkVrfs, RUNS_PER_SEED } from './property.ts';
import { onEtcd, onJournal } from './services.ts';

// npm run test:vrfs [-- --runs 10000] [--store journal|etcd] [--seed N]
// A seed that fails is repeated by --seed N --runs 25.

/** On one service: its networks and its history grow. */
const SEEDS_PER_SERVICE = 20;
/** How many of 10,000 steps restart it: a node of a cluster is a process. */
const STORES = { journal: { open: onJournal, restarts: 40 }, etcd: { open: onEtcd, restarts: 2 } } as const;

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '10000' },
    store: { type: 'string', default: 'journal,etcd' },
    seed: { type: 'string', default: String(Date.now() % 2 ** 31) },
  },
});
const all = Math.ceil(Number(values.runs) / RUNS_PER_SEED);
for (const store of values.store.split(',')) {
  const started = performance.now();
  for (let done = 0; done < all; done += SEEDS_PER_SERVICE) {
    const [seed, seeds] = [Number(values.seed) + done, Math.min(SEEDS_PER_SERVICE, all - done)];
    await checkVrfs({ ...STORES[store as keyof typeof STORES], seed, seeds });
    const seconds = ((performance.now() - started) / 1000).toFixed(0);
    const runs = (done + seeds) * RUNS_PER_SEED;
    process.stdout.write(`${store}: ${runs} runs agree with the model, seeds to ${seed + seeds - 1}, ${seconds} s\n`);
  }
}
