import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { missingTools } from '../../../support/programs/tools.ts';

async function check(t: TestContext, ...definitions: string[]): Promise<string> {
  const cwd = mkdtempSync(join(tmpdir(), 'ippool-spin-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  copyFileSync(new URL('starts.pml', import.meta.url), join(cwd, 'starts.pml'));
  // Compiling the verifier costs more than running it, so it is not optimized.
  const { stdout } = await promisify(execFile)('spin', [...definitions, '-run', '-O0', '-E', 'starts.pml'], { cwd });
  return stdout;
}

describe('the model of starts', { skip: missingTools({ spin: 'spin', gcc: 'gcc' }) }, () => {
  it('model checking shows that if the host with the highest epoch always got the VM, restoring a backup could assign the VM to the wrong host', async (t) => {
    assert.match(await check(t, '-DONLY_EPOCHS', '-DNO_FORCE'), /assertion violated \(owner==h\)/);
  });

  it('model checking shows that if the host with the highest epoch always got the VM, a forced start could assign the VM to the wrong host', async (t) => {
    assert.match(await check(t, '-DONLY_EPOCHS', '-DNO_RESTORE'), /assertion violated \(owner==h\)/);
  });

  it('model checking finds no error in the rule for two hosts that claim one VM: the host that runs the guest wins, and epochs only break ties', async (t) => {
    const output = await check(t);
    assert.match(output, /errors: 0\n/);
    assert.doesNotMatch(output, /depth too small|Search not completed/);
  });
});
