import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { loadConfig } from '../../../src/config/load.ts';
import { TIME_LIMITS } from '../../../src/base/timing/time-limits.ts';
import { timeScaleEnv } from '../../support/limit.ts';

describe("the store's time limits", () => {
  it("the store's timeouts are all below the 3 s within which hooks and agents expect a response", () => {
    const { postgresQueryMs, commitMs, transactionMs } = loadConfig({}, undefined, {}).timeLimits;
    assert.ok(postgresQueryMs < commitMs && commitMs < transactionMs && transactionMs < 3000);
  });

  it("the time scale setting for tests multiplies all of the store's timeouts by the same factor", () => {
    const { timeLimits, withoutEffect } = loadConfig({}, undefined, timeScaleEnv(4));
    for (const [name, ms] of Object.entries(TIME_LIMITS)) assert.equal(timeLimits[name], 4 * ms, name);
    assert.deepEqual(withoutEffect, []);
  });

  it("the test setting that scales the store's timeouts keeps the defaults if the factor is below 1, too large, or not a number", () => {
    for (const scale of [0, 0.5, -1, Number.NaN, 1e9]) {
      assert.deepEqual(loadConfig({}, undefined, timeScaleEnv(scale)).timeLimits, TIME_LIMITS);
    }
  });
});
