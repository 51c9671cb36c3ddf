import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { breaksOf } from './breaks.ts';
import { releases } from './fixtures.ts';
import { hookCallsOf } from './surface/hook.ts';

it('the hook script has the exit codes, output, and effects that it had in each recorded release', async () => {
  const current = await hookCallsOf(fileURLToPath(new URL('../..', import.meta.url)));
  for (const release of releases()) {
    assert.deepEqual({ [release]: breaksOf(release, 'hook-calls', current) }, { [release]: [] });
  }
});
