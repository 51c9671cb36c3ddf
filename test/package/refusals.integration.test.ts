import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { SOURCE } from '../install/checkout.ts';
import { cached } from '../support/programs/cache.ts';
import { BUILD } from './build.ts';

const conda = (major: number) => join(cached(`nodejs-conda-${major}`), 'bin/node');

const CASES: readonly [name: string, flags: () => string[], exitCode: number, message: RegExp][] = [
  ['an old Node.js', () => ['--node', conda(18)], 1, /is Node.js 18\.\S+ but ippool needs 26 or later.* --node/],
  ['a Node.js with shared libraries', () => ['--node', conda(26)], 1, /not self-contained: it needs .*libuv.* --node/],
  ['a --node binary that is not Node.js', () => ['--node', '/bin/true'], 1, /\/bin\/true is not a Node.js binary/],
  ['a --node path that does not exist', () => ['--node', 'missing/node'], 1, /missing\/node is not a Node.js binary/],
  [
    'a --node-license path that does not exist',
    () => ['--node-license', 'missing/LICENSE'],
    1,
    /not in missing\/LICENSE.* --node-license/,
  ],
  ['an unknown flag', () => ['--fast'], 2, /'--fast'[^]*Usage: npm run package/],
];

describe('npm run package', () => {
  for (const [name, flags, exitCode, message] of CASES) {
    it(`npm run package refuses ${name}, and writes nothing`, (t) => {
      const folder = mkdtempSync(join(tmpdir(), 'ippool-refusal-'));
      t.after(() => rmSync(folder, { recursive: true }));
      const args = [...BUILD, '--quick', '--out', join(folder, 'out'), ...flags()];
      const { status, stderr } = spawnSync(process.execPath, args, { cwd: SOURCE, encoding: 'utf8' });
      assert.match(stderr, message);
      assert.equal(status, exitCode);
      assert.equal(existsSync(join(folder, 'out')), false);
    });
  }
});
