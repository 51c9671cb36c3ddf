import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { Journal } from '../../../../src/core/store/journal/journal.ts';
import type { Reducers } from '../../../../src/core/store/reducers.ts';
import { DAY_MS } from '../../../../src/base/time-units.ts';
import { ramdir } from '../../../support/ramdir.ts';
import { sized } from '../../../support/size.ts';
import { runSeed, seedsOf } from './run.ts';
import { ROWS } from './tables.ts';

/** So many seeds reach even the rarest row of the table. */
const MANY = 500;

it("random allocation requests get the addresses that the manual's rules promise, across restarts and journal compactions", async () => {
  const seeds = seedsOf(sized(6, MANY));
  const usedRows = new Set<string>();
  for (const seed of seeds) {
    const dir = mkdtempSync(join(ramdir(), 'ippool-manual-'));
    const storeOf = (reducers: Reducers) =>
      new Journal({
        dir,
        reducers,
        accept: () => undefined,
        fatal: assert.fail,
        log: () => undefined,
        now: () => Date.now(),
        // With every third seed, a restart replays all events instead of a snapshot.
        compactBytes: seed % 3 === 0 ? Infinity : 8000,
        compactRatio: 0,
        auditRetentionMs: () => DAY_MS,
      });
    const rows = await runSeed(seed, { nodes: 1, storeOf }).finally(() => rmSync(dir, { recursive: true }));
    for (const row of rows) usedRows.add(row);
  }
  if (seeds.length >= MANY) assert.deepEqual(usedRows, new Set(ROWS));
});
