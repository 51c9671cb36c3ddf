import assert from 'node:assert/strict';
import { SEED } from '../random.ts';
import { describeEvent, describeExchange, describeFailures, Summary } from './report.ts';
import { runSeed } from './run.ts';
import { openSite, type StoreName } from './site.ts';

/** Seeds between two lines of progress. */
const PROGRESS = 25;

interface Range {
  readonly first: number;
  readonly last: number;
  /** Also prints the errors that the service logs, every request, and every stored event. */
  readonly trace?: boolean | undefined;
}

/** Runs every seed of a range, even after a failure. Prints each failure at once, and the progress of a long run. */
export async function runRange(store: StoreName, { first, last, trace }: Range): Promise<Summary> {
  const site = await openSite(store);
  const summary = new Summary(store);
  try {
    for (let seed = first; seed <= last; seed++) {
      const outcome = await runSeed(site, seed, { logLevel: 'error' });
      summary.add(outcome);
      if (trace) {
        console.log([...outcome.exchanges.map(describeExchange), ...outcome.log.map(describeEvent)].join('\n'));
      }
      if (outcome.failures.length > 0) console.log(describeFailures(store, outcome));
      if ((seed - first + 1) % PROGRESS === 0) {
        console.log(`${store}, seeds ${first}-${seed}: ${summary.describeTotals()}`);
      }
    }
  } finally {
    await site.close();
  }
  return summary;
}

/** Runs seeds from {@link SEED} on, and fails if any of them breaks a promise. */
export async function runSeeds(store: StoreName, count: number): Promise<Summary> {
  const summary = await runRange(store, { first: SEED, last: SEED + count - 1 });
  assert.ok(!summary.hasFailures, summary.describe());
  return summary;
}
