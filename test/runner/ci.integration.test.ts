import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { makeRepository } from '../dev-tools/repository.ts';
import { missingTools } from '../support/programs/tools.ts';
import { RELEASE_ONLY } from './release-only.ts';
import { filesOf, TIERS, tierOf } from './tiers.ts';

const TESTS = [...TIERS.flatMap((tier) => filesOf(tier, 'quick', ['test'])), 'test/libvirt/new.integration.test.ts'];
const RUNNER = 'npm run --silent test:integration -- --tier faults --size quick --shard 2/4 --times';

/** Runs .ci/run in a checkout with empty test files. Its npm and its setup script only record their arguments. */
function run(t, ...args: string[]) {
  const copies = ['.ci/run', '.ci/stages.sh', 'test/runner/release-only.txt'];
  const { root, commit } = makeRepository(t, {
    ...Object.fromEntries(copies.map((path) => [path, readFileSync(path, 'utf8')])),
    ...Object.fromEntries(TESTS.map((path) => [path, ''])),
    'test/api/node_modules/foreign.integration.test.ts': '',
    'bin/npm': '#!/bin/sh\necho npm "$@" > npm-arguments\n',
    'scripts/test-setup.sh': 'echo setup "$@" > setup-arguments\n',
  });
  commit();
  chmodSync(join(root, 'bin/npm'), 0o755);

  const env = { PATH: `${root}/bin:${process.env.PATH}`, TMPDIR: root, LC_ALL: 'C' };
  const { status, stderr } = spawnSync('bash', ['.ci/run', ...args], { cwd: root, env, encoding: 'utf8' });
  const lastCall = (name: string) =>
    readFileSync(join(root, `${name}-arguments`), 'utf8')
      .trim()
      .split(' ');
  return { status, stderr, lastCall };
}

describe(
  '.ci/run',
  { skip: missingTools({ bash: 'bash', git: 'git', timeout: 'coreutils', setsid: 'util-linux' }) },
  () => {
    it('.ci/run installs the programs for every long test that is not listed for a release, even a new one, and runs it', (t) => {
      const { status, lastCall } = run(t, 'tiers', '2/4');
      const chosen = TESTS.filter((file) => tierOf(file) !== 'default' && !RELEASE_ONLY.includes(file)).sort();
      assert.equal(status, 0);
      assert.deepEqual(lastCall('setup'), ['setup', ...chosen]);
      assert.deepEqual(lastCall('npm'), [...RUNNER.split(' '), ...chosen]);
    });

    it('.ci/run release installs all programs and runs all long tests', (t) => {
      const { status, lastCall } = run(t, 'release', 'tiers', '2/4');
      assert.deepEqual([status, lastCall('setup'), lastCall('npm')], [0, ['setup'], RUNNER.split(' ')]);
    });

    it('.ci/run rejects the argument release unless it comes first', (t) => {
      const { status, stderr } = run(t, 'tiers', 'release');
      assert.equal(status, 2);
      assert.match(stderr, /"tiers release"/);
    });
  },
);
