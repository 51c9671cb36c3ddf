import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig } from '../../src/config/load.ts';
import { TIME_LIMITS } from '../../src/timing/time-limits.ts';
import { timeScaleEnv } from '../support/limit.ts';

describe("the store's time limits", () => {
  it('let a node respond within 3 s, on which hooks and agents rely', () => {
    const { postgresQueryMs, commitMs, transactionMs } = loadConfig({}, undefined, {}).timeLimits;
    assert.ok(postgresQueryMs < commitMs && commitMs < transactionMs && transactionMs < 3000);
  });

  it('all grow by the scale of a test server', () => {
    const { timeLimits, withoutEffect } = loadConfig({}, undefined, timeScaleEnv(4));
    for (const [name, ms] of Object.entries(TIME_LIMITS)) assert.equal(timeLimits[name], 4 * ms, name);
    assert.deepEqual(withoutEffect, []);
  });

  it('cannot be lowered, because a shorter takeover would give two guests one address', () => {
    for (const scale of [0, 0.5, -1, Number.NaN, 1e9])
      assert.deepEqual(loadConfig({}, undefined, timeScaleEnv(scale)).timeLimits, TIME_LIMITS);
  });
});
