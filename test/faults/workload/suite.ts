import assert from 'node:assert/strict';
import { SEED } from '../random.ts';
import { describeFailures, Summary } from './report.ts';
import { runSeed } from './run.ts';
import { openSite, type StoreName } from './site.ts';

/** Runs seeds from {@link SEED} on, and fails at the first one that breaks a promise. */
export async function runSeeds(store: StoreName, count: number): Promise<Summary> {
  const site = await openSite(store);
  const summary = new Summary(store);
  try {
    for (let seed = SEED; seed < SEED + count; seed++) {
      const outcome = await runSeed(site, seed);
      if (outcome.failures.length > 0) assert.fail(describeFailures(store, outcome));
      summary.add(outcome);
    }
  } finally {
    await site.close();
  }
  return summary;
}
