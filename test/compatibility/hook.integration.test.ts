import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { breaksOf } from './breaks.ts';
import { hookCallsOf } from './surface/hook.ts';

it('the hook script has the exit codes, output, and effects that it had in the previous release', async () => {
  const current = await hookCallsOf(fileURLToPath(new URL('../..', import.meta.url)));
  assert.deepEqual(breaksOf('hook-calls', current), []);
});
