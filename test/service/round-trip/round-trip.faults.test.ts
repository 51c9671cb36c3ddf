import { parseArgs } from 'node:util';
import { PoolError } from '../../../src/errors.ts';
import { Site } from '../../store/etcd/site.ts';
import { AT_ONCE, checkClusterTrip } from './cluster-trip.ts';
import { randomState } from './random-state.ts';
import { checkRoundTrip } from './round-trip.ts';

// npm run test:round-trip [-- --runs 10000] [--seed N] [--store cluster|memory]
//
// --store memory leaves out folder and cluster, which take most of the time: a service in this process has the state.
// A seed that fails is repeated by --seed N --runs 1.

const REPORT = 500;
/** On a busy machine, etcd may not respond in time. That says nothing about the state, which then makes the trip again. */
const ATTEMPTS = 10;
/** States that make the trip at once: most of its time is spent waiting for etcd. */
const AT_A_TIME = 16;

const { values } = parseArgs({
  options: {
    runs: { type: 'string', default: '10000' },
    seed: { type: 'string', default: String(Date.now() % 2 ** 31) },
    store: { type: 'string', default: 'cluster' },
  },
});
const [runs, first] = [Number(values.runs), Number(values.seed)];
const site = values.store === 'memory' ? undefined : await Site.start();
const started = performance.now();

async function check(seed: number, attempt = 1): Promise<void> {
  const state = randomState(seed);
  if (!site) return checkRoundTrip(state, undefined, seed % 2 === 0 ? AT_ONCE : undefined);
  return checkClusterTrip(site, state).catch((error: unknown) => {
    const isBusy = error instanceof PoolError && error.code === 'store_unavailable';
    if (!isBusy || attempt === ATTEMPTS) throw error;
    return check(seed, attempt + 1);
  });
}

let begun = 0;
let ended = 0;

async function checkRest(): Promise<void> {
  while (begun < runs) {
    const seed = first + begun++;
    await check(seed).catch((error: unknown) => {
      process.stderr.write(`failed: --seed ${seed} --runs 1\n`);
      throw error;
    });
    if (++ended % REPORT !== 0 && ended < runs) continue;
    const seconds = ((performance.now() - started) / 1000).toFixed(0);
    process.stdout.write(`${ended} states are equal after the round trip, ${seconds} s\n`);
  }
}

try {
  await Promise.all(Array.from({ length: AT_A_TIME }, checkRest));
} finally {
  await site?.stop();
}
