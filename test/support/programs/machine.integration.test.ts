import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setEnvironment } from '../../features/clouds/provider/environment.ts';
import { cached } from './cache.ts';
import { Machine, missingMachine } from './machine.ts';
import { missingProgram } from './tools.ts';

const skip = missingMachine({ dpkg: 'dpkg' }) || missingProgram(() => cached('nftables'));

describe('the programs of a machine', { skip }, () => {
  const CANDIDATES = ['sh', 'awk', 'dpkg', 'nft', 'elsewhere'];

  /** The candidates that are on the machine's PATH or in a folder where ippool looks. */
  async function found(t: TestContext, ...args: Parameters<typeof Machine.make>): Promise<string[]> {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-path-'));
    t.after(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, 'elsewhere'), '', { mode: 0o755 });
    t.after(setEnvironment({ PATH: `${folder}:${process.env.PATH ?? ''}` }));
    const machine = await Machine.make(...args);
    t.after(() => machine.stop());
    const { stdout } = await machine.run(`PATH=$PATH:/usr/sbin:/usr/bin:/sbin:/bin
      for name in ${CANDIDATES.join(' ')}; do if test -x "$(type -P $name)"; then echo $name; fi; done`);
    return stdout.trim().split('\n');
  }

  it('the simulated machine for tests offers only basic programs such as sh and awk, whatever else is installed on the real host', async (t) => {
    assert.deepEqual(await found(t, [], ['nftables']), ['sh', 'awk']);
  });

  it('the simulated machine for tests offers the additional programs that a test asks for', async (t) => {
    assert.deepEqual(await found(t, ['dpkg', 'nft', 'elsewhere'], ['nftables']), CANDIDATES);
  });
});
