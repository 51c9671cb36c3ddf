import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { costOf, limitOf, readCosts, saveCosts, totalOf } from './costs.ts';
import { RELEASE_ONLY } from './release-only.ts';
import { filesOf, TIERS } from './tiers.ts';

/** At this cost, `.ci/run` takes about an hour on two cores, which leaves a margin for slower machines. */
const MAX_CPU_MINUTES = 85;

describe('the costs of the test files', () => {
  it("the test runner's table of recorded durations (costs.json) lists only test files that exist", () => {
    const missing = Object.values(readCosts())
      .flatMap((costs) => Object.keys(costs))
      .filter((file) => !existsSync(file));
    assert.deepEqual(missing, [], `Rename or remove these in test/runner/costs.json: ${missing.join(' ')}`);
  });

  it(`the test files of CI together cost at most ${MAX_CPU_MINUTES} CPU minutes at quick size`, () => {
    const costs = readCosts().quick;
    const files = TIERS.flatMap((tier) => filesOf(tier, 'quick', ['test'])).filter(
      (file) => !RELEASE_ONLY.includes(file),
    );
    const minutes = totalOf(files.map((file) => costOf(costs, file))).cpu / 60;
    assert.ok(minutes <= MAX_CPU_MINUTES, `They cost ${minutes.toFixed(1)}. See "CI" in test/README.md.`);
  });

  it('saving the durations of a quick test run leaves the recorded durations of other files and of full runs unchanged', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-costs-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const path = join(folder, 'costs.json');
    const a = 'test/base/errors.test.ts';
    const b = 'test/base/timing/retry.test.ts';
    const old = { elapsed: 2 };
    writeFileSync(
      path,
      JSON.stringify({ quick: { [a]: old, [b]: old }, full: { [a]: old, 'test/gone.test.ts': old } }),
    );
    saveCosts('quick', { [a]: { cpu: 1.234, elapsed: 5.678 }, [path]: old }, path);
    assert.deepEqual(readCosts(path), { quick: { [a]: { cpu: 1.2, elapsed: 5.7 }, [b]: old }, full: { [a]: old } });
  });

  it('the test runner kills a file after several times its recorded duration, and has a time limit for new files too', () => {
    const costs = { short: { elapsed: 0.1 }, long: { cpu: 1, elapsed: 600 } };
    assert.ok(limitOf(costs, 'quick', 'short') >= 300);
    assert.ok(limitOf(costs, 'quick', 'long') >= 4 * 600);
    assert.ok(limitOf(costs, 'quick', 'new') < limitOf(costs, 'full', 'new'));
  });
});
