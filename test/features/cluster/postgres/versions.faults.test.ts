import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { cached } from '../../../support/programs/cache.ts';
import { POSTGRES_VERSIONS } from '../../../support/programs/postgres-programs.ts';
import { missingProgram } from '../../../support/programs/tools.ts';
import { sized } from '../../../support/size.ts';

const RUNNER = fileURLToPath(new URL('../../../run.mjs', import.meta.url));
/** The tests whose result depends on the server. They take about half a minute for each version. */
const FILES = ['conformance', 'judgement', 'migration', 'tables'].map(
  (name) => `test/features/cluster/postgres/${name}.integration.test.ts`,
);
/** The quick size tests the oldest and the newest. */
const VERSIONS = sized([POSTGRES_VERSIONS[0]!, POSTGRES_VERSIONS.at(-1)!], POSTGRES_VERSIONS);

describe('the PostgreSQL store', () => {
  for (const major of VERSIONS) {
    it(
      `the store's PostgreSQL tests pass on version ${major} of PostgreSQL`,
      { skip: missingProgram(() => cached(`postgresql-${major}`)) },
      () => {
        const env = { ...process.env, POSTGRES_VERSION: major };
        const { status, stdout, stderr } = spawnSync(process.execPath, [RUNNER, ...FILES], { env, encoding: 'utf8' });
        assert.equal(status, 0, stdout + stderr);
      },
    );
  }
});
