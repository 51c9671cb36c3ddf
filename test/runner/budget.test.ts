import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Budget } from './budget.ts';

describe('a budget', () => {
  it("the test runner subtracts the time needed to rerun failed files from the run's time budget", (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const budget = new Budget(performance.now() / 1000 + 3600, new AbortController().signal);
    for (const seconds of [600, 600]) budget.setAside(seconds);
    t.mock.timers.tick(35 * 60_000);
    assert.equal(budget.signal.aborted, false);
    t.mock.timers.tick(5 * 60_000);
    assert.equal(budget.signal.aborted, true);
  });
});
