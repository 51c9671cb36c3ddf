import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';

/** The tests of the calls that the hot path handles. The runner itself runs them with the hot path. */
const FILES = [
  'access/actor',
  'access/origin',
  'app',
  'errors',
  'ippool-client.extended',
  'server/server',
  'sidecar/allocate',
  'sidecar/release',
];

describe('http without the hot path', () => {
  it('the API passes the same tests when the optimized handler for hook requests is turned off', () => {
    // One process for all: `--test` would start one for each.
    const imports = FILES.map((name) => `import '${new URL(`../${name}.test.ts`, import.meta.url).href}';`);
    const args = ['--import', 'tsx', '--input-type=module', '--eval', imports.join('\n')];
    // NODE_TEST_CONTEXT would make the child report to our runner.
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const { status, stdout } = spawnSync(process.execPath, args, {
      env: { ...env, IPPOOL_TEST_PATH: 'regular' },
      encoding: 'utf8',
    });
    assert.equal(status, 0, stdout);
    assert.match(stdout, /pass \d\d/);
  });
});
