import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { describe, it } from 'node:test';
import { kindOf, MODULES } from './kinds.ts';
import { filesOf, needsOnlyNode, type Size, type Tier, tierOf } from './tiers.ts';

describe('the tiers', () => {
  it('the test runner selects default, integration, or fault tests by file suffix, and always runs an explicitly named file', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-tiers-'));
    t.after(() => rmSync(folder, { recursive: true }));
    for (const name of ['a.test.ts', 'b.integration.test.ts', 'c.faults.test.ts', 'helper.ts']) {
      writeFileSync(join(folder, name), '');
    }
    for (const name of ['sized.test.ts', 'sized.integration.test.ts']) {
      writeFileSync(join(folder, name), "import { sized } from '../support/size.ts';\n");
    }
    const names = (tier: Tier, size: Size = 'quick', path = folder) =>
      filesOf(tier, size, [path]).map((file) => basename(file));
    assert.deepEqual(names('default'), ['a.test.ts', 'sized.test.ts']);
    assert.deepEqual(names('integration'), ['b.integration.test.ts', 'sized.integration.test.ts']);
    assert.deepEqual(names('faults'), ['c.faults.test.ts']);
    assert.deepEqual(names('faults', 'full'), ['c.faults.test.ts', 'sized.integration.test.ts', 'sized.test.ts']);
    assert.deepEqual(names('default', 'quick', join(folder, 'c.faults.test.ts')), ['c.faults.test.ts']);
    assert.throws(() => names('default', 'quick', join(folder, 'missing')), /missing does not exist/);
  });

  it('a file named *.extended.test.ts is left out of npm test, but needs only Node', () => {
    const file = 'test/new/a.extended.test.ts';
    assert.deepEqual([tierOf(file), needsOnlyNode(file)], ['integration', true]);
  });
});

describe('the kind of a test', () => {
  const kinds = {
    'test/libvirt/first-vm.integration.test.ts': 'guest',
    'test/web/console.integration.test.ts': undefined,
    'test/faults/cluster/etcd-flaws.faults.test.ts': 'cluster',
    'test/faults/kill.faults.test.ts': undefined,
  };
  for (const [file, kind] of Object.entries(kinds)) {
    it(`to limit concurrent VM and cluster tests, the test runner classifies ${file} as ${kind ?? 'none'}`, () =>
      assert.equal(kindOf(file), kind));
  }

  it("the test runner's list of helper modules that start VMs or clusters names only files that exist", () => {
    assert.deepEqual(
      Object.keys(MODULES).filter((path) => !existsSync(path)),
      [],
    );
  });
});
