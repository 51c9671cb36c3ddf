import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { describe, it } from 'node:test';
import { EXTENDED } from './extended.ts';
import { parseOptions } from './options.ts';
import { SHORT } from './short.ts';
import { batchesOf, filesOf, type Tier } from './tiers.ts';

describe('the tiers', () => {
  it('select the files of a folder by suffix, and a named file in any case', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-tiers-'));
    t.after(() => rmSync(folder, { recursive: true }));
    for (const name of ['a.test.ts', 'b.integration.test.ts', 'c.faults.test.ts', 'helper.ts'])
      writeFileSync(join(folder, name), '');
    writeFileSync(join(folder, 'sized.test.ts'), "import { sized } from '../support/size.ts';\n");
    const names = (tier: Tier, path = folder) => filesOf(tier, [path]).map((file) => basename(file));
    assert.deepEqual(names('default'), ['a.test.ts', 'sized.test.ts']);
    assert.deepEqual(names('integration'), ['b.integration.test.ts']);
    assert.deepEqual(names('faults'), ['c.faults.test.ts', 'sized.test.ts']);
    assert.deepEqual(names('default', join(folder, 'c.faults.test.ts')), ['c.faults.test.ts']);
    assert.throws(() => names('default', join(folder, 'missing')), /missing does not exist/);
  });

  it('share processes only among files that need only Node', () => {
    const simulation = 'test/store/replicated/simulation/s.test.ts';
    const files = ['a.test.ts', 'b.test.ts', 'c.faults.test.ts', 'd.test.ts', 'e.integration.test.ts', simulation];
    assert.deepEqual(batchesOf(files, 2), [
      ['c.faults.test.ts'],
      ['e.integration.test.ts'],
      ['a.test.ts', 'd.test.ts'],
      ['b.test.ts'],
      [simulation],
    ]);
  });

  it('leave each extended test out of npm test, and run it in CI', () => {
    const quick = filesOf('default', ['test']);
    const { files: inCi } = parseOptions(['--tier', 'integration', '--short']);
    for (const start of EXTENDED) {
      const isListed = (file: string) => file.startsWith(start);
      assert.deepEqual([quick.some(isListed), inCi.some(isListed)], [false, true], start);
    }
  });

  it('have short forms that name only files of that tier', () => {
    for (const tier of ['integration', 'faults'] as const) {
      const all = filesOf(tier, ['test']);
      assert.deepEqual(
        SHORT[tier].filter((file) => !all.includes(file)),
        [],
      );
    }
  });
});
