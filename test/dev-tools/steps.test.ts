import assert from 'node:assert/strict';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { quickTestsOf } from '../../scripts/check/quick-tests.ts';
import { stepsFor } from '../../scripts/check/steps.ts';
import { makeRepository } from './repository.ts';

const testIn = (folder: string) => join('test', folder, 'a.test.ts');
const FILES = Object.fromEntries(
  [
    'README.md',
    'src/http/a.ts',
    'src/http/limits/a.ts',
    'src/http/routes/a.ts',
    'test/http/a.extended.test.ts',
    ...['.', 'docs', 'faults', 'http', 'http/limits', 'http/networks', 'core/pool'].map(testIn),
  ].map((path) => [path, '']),
);

describe('the steps of npm run check', () => {
  for (const [path, names] of Object.entries({
    'README.md': ['format', 'tests'],
    'src/http/a.ts': ['format', 'lint', 'typed lint', 'imports', 'types', 'unused code', 'tests'],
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
    'eslint.config.js': ['lint'],
    'scripts/lint/rules.js': ['lint'],
    '.oxlintrc.json': ['typed lint'],
    'src/web/tsconfig.json': ['typed lint'],
    '.dependency-cruiser.js': ['imports'],
    'scripts/lint/layers.js': ['imports'],
    'package-lock.json': ['format', 'lint', 'typed lint', 'imports', 'tests'],
  })) {
    it(`npm run check runs ${names.join(', ')} on all files when ${path} changes`, (t) => {
      const steps = stepsFor(makeRepository(t, FILES).root, [path, 'src/http/a.ts']);
      const complete = steps.filter(({ command }) => ['.', 'src', 'test'].includes(command.at(-1)!));
      assert.deepEqual(
        complete.map(({ name }) => name),
        names,
      );
    });
  }
});

describe('the tests of npm run check', () => {
  for (const [path, folders] of Object.entries({
    'src/errors.ts': [],
    'src/http/limits/a.ts': ['http/limits'],
    'src/http/routes/a.ts': ['http', 'http/networks'],
    'src/core/pool/deleted/a.ts': ['core/pool', 'faults'],
    'test/http/limits/fixtures/a.json': ['http/limits'],
  })) {
    it(`npm run check selects ${['the general tests', ...folders].join(', ')} when ${path} has changed`, (t) => {
      assert.deepEqual(
        quickTestsOf(makeRepository(t, FILES).root, [path]),
        ['.', 'docs', ...folders].map(testIn).sort(),
      );
    });
  }

  it('npm run check runs a slow (.extended) test file only if that file has changed, or if the affected folder has no quick tests', (t) => {
    const files = ['test/a/x.test.ts', 'test/a/y.extended.test.ts', 'test/b/z.extended.test.ts'];
    const { root } = makeRepository(t, Object.fromEntries(files.map((file) => [file, ''])));
    assert.deepEqual(quickTestsOf(root, ['src/a/x.ts', 'src/b/z.ts']), [files[0], files[2]]);
    assert.deepEqual(quickTestsOf(root, [files[1]]), [files[0], files[1]]);
  });
});
