import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { cached } from '../../support/programs/cache.ts';
import { POSTGRES_VERSIONS } from '../../support/programs/postgres-programs.ts';
import { missingProgram } from '../../support/programs/tools.ts';

const RUNNER = fileURLToPath(new URL('../../run.mjs', import.meta.url));
/** The tests whose result depends on the server. They take about half a minute for each version. */
const FILES = ['conformance', 'judgement', 'migration', 'tables'].map(
  (name) => `test/store/postgres/${name}.integration.test.ts`,
);

describe('the PostgreSQL store', () => {
  for (const major of POSTGRES_VERSIONS) {
    it(`works on PostgreSQL ${major}`, { skip: missingProgram(() => cached(`postgresql-${major}`)) }, () => {
      // With NODE_TEST_CONTEXT, Node would refuse to start another test run.
      const env = { ...process.env, NODE_TEST_CONTEXT: undefined, POSTGRES_VERSION: major };
      const { status, stdout, stderr } = spawnSync(process.execPath, [RUNNER, ...FILES], { env, encoding: 'utf8' });
      assert.equal(status, 0, stdout + stderr);
    });
  }
});
