import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { stepsFor } from '../../scripts/check/steps.ts';
import { makeRepository } from './repository.ts';

const FILES = Object.fromEntries(
  ['README.md', 'src/http/a.ts', 'test/http/a.test.ts', 'test/http/a.extended.test.ts'].map((path) => [path, '']),
);

describe('the steps of npm run check', () => {
  for (const [path, names] of Object.entries({
    'README.md': ['format', 'tests'],
    'src/http/a.ts': ['format', 'lint', 'imports', 'types', 'unused code', 'tests'],
    'test/http/a.test.ts': ['format', 'lint', 'types', 'unused code', 'tests'],
    'src/http/deleted.ts': ['types', 'unused code', 'tests'],
    'link.json': ['tests'],
  })) {
    it(`npm run check runs the steps ${names.join(', ')} when ${path} has changed`, (t) => {
      const { root } = makeRepository(t, FILES);
      symlinkSync('README.md', join(root, 'link.json'));
      assert.deepEqual(
        stepsFor(root, [path]).map(({ name }) => name),
        names,
      );
    });
  }

  for (const [path, names] of Object.entries({
    '.prettierrc.json': ['format'],
    '.prettierignore': ['format'],
    '!a.json': ['format', 'imports'],
    'scripts/lint/rules.js': ['lint'],
    '.oxlintrc.json': ['lint'],
    'src/web/tsconfig.json': ['lint'],
    '.dependency-cruiser.js': ['imports'],
    'scripts/lint/layers.js': ['imports'],
    'package-lock.json': ['format', 'lint', 'imports'],
  })) {
    it(`npm run check runs ${names.join(', ')} on all files when ${path} changes`, (t) => {
      const steps = stepsFor(makeRepository(t, FILES).root, [path, 'src/http/a.ts']);
      const complete = steps.filter(({ command }) => ['.', 'src'].includes(command.at(-1)!));
      assert.deepEqual(
        complete.map(({ name }) => name),
        names,
      );
    });
  }
});

describe('the tests of npm run check', () => {
  const testsFor = (t, paths: string[]) => stepsFor(makeRepository(t, FILES).root, paths).at(-1)!.command;

  for (const path of ['README.md', 'src/http/a.ts', 'test/http/a.test.ts', 'test/http/deleted.extended.test.ts']) {
    it(`npm run check runs all of npm test, and no extended file, when ${path} has changed`, (t) => {
      assert.deepEqual(testsFor(t, [path]), ['node', 'test/run.mjs', 'test']);
    });
  }

  it('npm run check also runs an extended file that has changed', (t) => {
    const command = testsFor(t, ['package.json', 'test/http/a.extended.test.ts']);
    assert.deepEqual(command, ['node', 'test/run.mjs', 'test', './test/http/a.extended.test.ts']);
  });
});
