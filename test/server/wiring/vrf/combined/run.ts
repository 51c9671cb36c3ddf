import assert from 'node:assert/strict';
import { BOUNDARY_EVENTS } from '../../../../../src/features/ipam/history/tenure.ts';
import { Dice } from '../../../round-trip/dice.ts';
import { NOW } from '../../../../support/app.ts';
import { ADDRESS_STEPS } from './address-steps.ts';
import { checkAllocations, checkAnnounced, checkFreeSpace, checkHistory, checkReports } from './checks.ts';
import { CombinedModel } from './model.ts';
import { NETWORK_STEPS } from './network-steps.ts';
import type { Sequence } from './sequence.ts';
import type { Cleanup, Node, Site } from './sites.ts';
import { Space } from './space.ts';
import { Subscriber } from './subscriber.ts';

const STEPS = { ...NETWORK_STEPS, ...ADDRESS_STEPS };
type StepName = keyof typeof STEPS;

const WEIGHTS: Readonly<Record<StepName, number>> = {
  add: 3,
  setPools: 1,
  split: 2,
  merge: 2,
  resize: 2,
  move: 2,
  remove: 2,
  restore: 3,
  exportNetwork: 2,
  importNetwork: 3,
  allocateAny: 4,
  allocateNamed: 2,
  fill: 1,
  select: 2,
  float: 2,
  release: 3,
  rename: 1,
  reserve: 2,
  unreserve: 1,
};
const WEIGHTED = (Object.keys(STEPS) as StepName[]).flatMap((name) => Array<StepName>(WEIGHTS[name]).fill(name));
const WITHOUT_NETWORKS: readonly StepName[] = ['add', 'restore', 'importNetwork'];
const BOUNDARIES: ReadonlySet<string> = new Set(BOUNDARY_EVENTS);
/** Requests of a sequence, including those that are refused. */
const LENGTH = 20;

/** How often the service has accepted each step. */
export type Counts = Record<StepName, number>;

/**
 * Takes random steps on a service and on the model, and compares them after each.
 *
 * @param seed that of the first sequence; each further one has the next
 * @param atOnce sequences at the same time: while one waits for its store, the others use the processor
 * @throws Error with the seed and the requests of a sequence that fails
 */
export async function checkSequences(
  open: (t: Cleanup, seed: number) => Promise<Site>,
  seed: number,
  sequences: number,
  atOnce = 1,
): Promise<Counts> {
  const counts = Object.fromEntries(Object.keys(STEPS).map((name) => [name, 0])) as Counts;
  const run = async (own: number) => {
    const cleanups: (() => unknown)[] = [];
    const log: string[] = [];
    try {
      const site = await open({ after: (cleanup) => void cleanups.push(cleanup as () => unknown) }, own);
      await runSequence(site, own, log, counts);
    } catch (cause) {
      throw new Error(`IPPOOL_SEED=${own} repeats this failure:\n${log.join('\n')}\n${String(cause)}`, { cause });
    } finally {
      for (const cleanup of cleanups) await cleanup();
    }
  };
  let next = seed;
  const work = async () => {
    while (next < seed + sequences) {
      const own = next++;
      await run(own).catch((error: unknown) => {
        next = Infinity; // stops the others
        throw error;
      });
    }
  };
  const results = await Promise.allSettled(Array.from({ length: atOnce }, work));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  return counts;
}

/** Fails if a kind of step was never accepted, because the sequences have then tested less than they claim. */
export function assertAllStepsTaken(counts: Counts): void {
  assert.deepEqual(
    Object.entries(counts).filter(([, count]) => count === 0),
    [],
  );
}

async function runSequence(site: Site, seed: number, log: string[], counts: Counts): Promise<void> {
  const dice = new Dice(seed);
  const model = new CombinedModel(new Space(dice.chance(0.8) ? 4 : 6));
  const subscriber = new Subscriber(model.space);
  const tickMs = dice.chance(0.9) ? 1000 : 0;
  const restartAt = site.isDurable && dice.chance(0.1) ? dice.below(LENGTH) : undefined;
  const { next: random } = new Dice(seed + 1);
  const nodes: Node[] = [];
  for (let n = 0; n < site.nodes; n++) nodes.push(await site.start(`n${n}`, random));
  let first = nodes[0] ?? assert.fail();
  subscriber.follow(first.app);
  const sequence: Sequence = { dice, model, app: first.app, log, exports: [] };
  /** Any node, after it has got the changes of the others. */
  const useNode = async () => {
    const { app, store } = dice.pick(nodes);
    await store.barrier();
    app.pass(model.now - app.clock.now);
    sequence.app = app;
  };
  for (let step = 0; step < LENGTH; step++) {
    if (step === restartAt) {
      log.push('restart');
      await first.store.close();
      first = nodes[0] = await site.start('n0', random);
      subscriber.follow(first.app);
    }
    model.advance(NOW + step * tickMs);
    await useNode();
    await takeStep(sequence, step < 2 ? ['add'] : WEIGHTED, counts);
    await useNode();
    checkAnnounced(sequence);
    await checkFreeSpace(sequence); // first, because it releases the expired leases
    await first.store.barrier();
    const types = await subscriber.catchUp(first.app);
    checkAllocations(sequence, subscriber);
    // Reading the history is most of the cost, and its answers follow from these events.
    const hasChanged = model.tenures.length > 0 && types.some((type) => BOUNDARIES.has(type));
    if (hasChanged || step === restartAt || step === LENGTH - 1) await checkHistory(sequence, tickMs > 0);
  }
  const latecomer = new Subscriber(model.space);
  await latecomer.replay(sequence.app);
  checkAllocations(sequence, latecomer);
  await checkReports(sequence);
}

/** Tries steps until one has sent a request: for some, there may be nothing to do. */
async function takeStep(sequence: Sequence, names: readonly StepName[], counts: Counts): Promise<void> {
  const { dice, model, log } = sequence;
  for (const before = log.length; log.length === before;) {
    const name = dice.pick(model.networks.length > 0 ? names : WITHOUT_NETWORKS);
    if (await STEPS[name](sequence)) counts[name]++;
  }
}
