import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missingTools } from '../support/programs/tools.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const TARGETS = 'build test test-cli test-integration test-race bench coverage cluster-3-node'.split(' ');

describe('the Makefile', { skip: missingTools({ make: 'make' }) }, () => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { scripts: object };

  for (const target of TARGETS) {
    it(`make ${target} calls only scripts and files that exist`, () => {
      const recipe = execFileSync('make', ['--dry-run', target], { cwd: ROOT, encoding: 'utf8' });
      const named = [...recipe.matchAll(/\bnpm (?:run )?([\w:]+)/g)].map(([, script = '']) => script);
      const files = [...recipe.matchAll(/(?:src|scripts|test|examples)\/[\w./-]+/g)].map(([file]) => file);
      assert.notEqual(named.length + files.length, 0, recipe);
      for (const script of named) assert.ok(script in scripts, script);
      for (const file of files) assert.ok(existsSync(join(ROOT, file)), file);
    });
  }

  it('make build creates an executable ./ipam that runs ippool', () => {
    execFileSync('make', ['build'], { cwd: ROOT, stdio: 'pipe' });
    assert.match(execFileSync(join(ROOT, 'ipam'), ['--version'], { encoding: 'utf8' }), /^ippool, \d/);
  });
});
