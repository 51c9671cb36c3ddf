import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { MAX_UNITS, RECORD_BYTES } from '../../../../src/features/cluster/log/record.ts';
import { allocated } from './events.ts';
import { MemoryEngine } from './memory-engine.ts';
import { logStore } from './node.ts';

/** Commits one event for each VM in the same turn, checks that all arrive in order, and returns the number of commits in each record. */
async function recordsFor(t: TestContext, vms: readonly string[]): Promise<number[]> {
  const records: number[] = [];
  const delivered: unknown[] = [];
  const store = logStore(t, new MemoryEngine(), { onBatch: (commits) => records.push(commits) });
  await store.open(({ events }) => void delivered.push(...events));
  const events = vms.map((vm) => allocated(vm, '10.0.0.2'));
  await Promise.all(events.map((event) => store.commit([event])));
  assert.deepEqual(delivered, events);
  return records;
}

describe("the records of a cluster's log", () => {
  it('a node splits more queued commits than a record can number into several records', async (t) => {
    const vms = Array.from({ length: MAX_UNITS + 100 }, (_, index) => `vm${index}`);
    assert.deepEqual(await recordsFor(t, vms), [MAX_UNITS, 100]);
  });

  it('a node splits large commits into several records, and gives an oversized commit a record of its own', async (t) => {
    const vms = [0.4, 0.4, 0.4, 1.1, 0.1].map((share) => 'v'.repeat(share * RECORD_BYTES));
    assert.deepEqual(await recordsFor(t, vms), [2, 1, 1, 1]);
  });
});
