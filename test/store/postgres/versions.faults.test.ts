import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { POSTGRES_VERSIONS } from '../../support/programs/postgres-programs.ts';

// npm run test:postgres-versions [-- 13 18]: what depends on the server, on every version that ippool supports. About half a
// minute each.

const FILES = ['conformance', 'judgement', 'migration', 'tables'].map((name) => `test/store/postgres/${name}.test.ts`);
const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const named = process.argv.slice(2);
for (const major of named.length > 0 ? named : POSTGRES_VERSIONS) {
  process.stdout.write(`PostgreSQL ${major}\n`);
  const env = { ...process.env, POSTGRES_VERSION: major };
  const { status } = spawnSync(process.execPath, ['test/run.mjs', ...FILES], { cwd: ROOT, env, stdio: 'inherit' });
  if (status !== 0) process.exitCode = 1;
}
