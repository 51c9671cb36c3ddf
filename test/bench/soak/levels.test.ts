import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { PERIODS, type Reading, trendsOf } from './levels.ts';

function verdictsOf(size: 'quick' | 'full', readingOf: (period: number) => Reading, fullAfter: Reading = {}): string[] {
  const readings = Array.from({ length: PERIODS }, (_, index) => readingOf(index + 1));
  return trendsOf({ title: '', readings, fullAfter }, size).map(({ verdict }) => verdict);
}

describe('the verdicts of a soak', () => {
  const leak = (period: number): Reading => ({ heap: 50 + period, openFiles: 50 + period });

  it('the soak test reports a slow leak', () => {
    assert.deepEqual(verdictsOf('full', leak), ['GROWS', 'GROWS']);
  });

  it('a quick soak test reports leaks only in exact counts, such as open files, and marks other metrics as "not checked"', () => {
    assert.deepEqual(verdictsOf('quick', leak), ['not checked', 'GROWS']);
  });

  it('the soak test accepts a value that grows up to a known limit, but reports growth that continues afterward', () => {
    const reading = (period: number): Reading => ({ files: Math.min(period, 8), disk: period });
    assert.deepEqual(verdictsOf('full', reading, { files: 8, disk: 8 }), ['ok', 'GROWS']);
  });

  it("the soak test compares an old agent's CPU time with a young agent's, not with its own earlier time", () => {
    const readings = Array.from({ length: PERIODS }, (_, index) => ({ pairedCpu: 10 * (index + 1) }));
    const verdictBeside = (pairedCpu: number) =>
      trendsOf({ title: '', readings, levels: { pairedCpu } }, 'full')[0]?.verdict;
    assert.equal(verdictBeside(100), 'ok');
    assert.equal(verdictBeside(80), 'GROWS');
  });
});
