import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig } from '../../src/config/load.ts';
import { TIME_LIMITS } from '../../src/timing/time-limits.ts';
import { timeScaleEnv } from '../support/limit.ts';

describe("the store's time limits", () => {
  it("the store's time limits let a node respond within 3 s, on which hooks and agents rely", () => {
    const { postgresQueryMs, commitMs, transactionMs } = loadConfig({}, undefined, {}).timeLimits;
    assert.ok(postgresQueryMs < commitMs && commitMs < transactionMs && transactionMs < 3000);
  });

  it("the store's time limits all grow by a test server's time scale", () => {
    const { timeLimits, withoutEffect } = loadConfig({}, undefined, timeScaleEnv(4));
    for (const [name, ms] of Object.entries(TIME_LIMITS)) assert.equal(timeLimits[name], 4 * ms, name);
    assert.deepEqual(withoutEffect, []);
  });

  it("the store's time limits cannot be lowered, as a faster takeover could duplicate an address", () => {
    for (const scale of [0, 0.5, -1, Number.NaN, 1e9])
      assert.deepEqual(loadConfig({}, undefined, timeScaleEnv(scale)).timeLimits, TIME_LIMITS);
  });
});
