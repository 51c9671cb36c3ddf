import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { makeRepository } from './repository.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const CONFIGS = [
  '.dependency-cruiser.js',
  '.gitignore',
  '.oxlintrc.json',
  '.prettierrc.json',
  'package.json',
  'scripts/lint/layers.js',
  'scripts/lint/rules.js',
  'src/web/tsconfig.json',
  'tsconfig.json',
];

/** A tiny project with the tools and the settings of this one, and caches of its own. */
function makeProject(t: TestContext) {
  const configs = Object.fromEntries(CONFIGS.map((path) => [path, readFileSync(join(ROOT, path), 'utf8')]));
  const { root, write, commit } = makeRepository(t, configs);
  commit({
    'knip.json': JSON.stringify({ entry: ['src/web/main.ts'], project: ['src/**'], include: ['files'] }),
    'src/base/net/size.ts': 'export const SIZE = 1;\n',
    'src/web/main.ts': "import { SIZE } from '../base/net/size.ts';\nexport const DOUBLE = 2 * SIZE;\n",
    'examples/tsconfig.json': JSON.stringify({ compilerOptions: { noEmit: true, types: [] } }),
    'examples/example.ts': 'export {};\n',
    'test/run.mjs': "console.log('ran', ...process.argv.slice(2));\n",
  });
  mkdirSync(join(root, 'node_modules'));
  for (const name of readdirSync(join(ROOT, 'node_modules'))) {
    if (name !== '.cache') symlinkSync(join(ROOT, 'node_modules', name), join(root, 'node_modules', name));
  }
  const check = (...flags: string[]) => {
    const args = ['--import', 'tsx', join(ROOT, 'scripts/check/main.ts'), ...flags];
    const env = { PATH: `${root}/node_modules/.bin:${process.env.PATH}`, npm_config_update_notifier: 'false' };
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: root, env, encoding: 'utf8' });
    return { status, output: stdout + stderr };
  };
  return { write, check };
}

describe('npm run check', () => {
  it('npm run check passes in a Git working tree without changes, and rejects an unknown Git revision', (t) => {
    const { check } = makeProject(t);
    assert.equal(check().status, 0);
    assert.equal(check('--since', 'unknown').status, 2);
  });

  it('npm run check passes if the only changed file is one that the linter ignores', (t) => {
    const { write, check } = makeProject(t);
    write({ 'test/run.mjs': 'const unused = 1;\n' });
    const { status, output } = check();
    assert.equal(status, 0, output);
  });

  it('cached results of a successful npm run check do not hide the errors of a later faulty change', (t) => {
    const { write, check } = makeProject(t);
    write({ 'src/base/net/size.ts': 'export const SIZE = 2;\n', '--version.js': '', 'a; $HOME.json': '{}\n' });
    const correct = check();
    assert.equal(correct.status, 0, correct.output);
    assert.match(correct.output, /^ran test$/m);

    write({
      'src/base/net/size.ts': "export const SIZE = 'two';\n",
      "src/base/net/[ä] it's {a,b}.ts": 'import "node:fs"; Promise.resolve(Date.now())',
      'test/run.mjs': 'process.exit(1);\n',
    });
    const { status, output } = check();
    assert.equal(status, 1);
    assert.match(output, /^Failed: format, lint, imports, types, unused code, tests$/m);
    for (const finding of [
      '[warn] src/base/net/[ä]',
      'no-date-now',
      'no-floating-promises',
      'no-io',
      'web/main.ts(2,',
    ]) {
      assert.ok(output.includes(finding), `${finding} is missing in:\n${output}`);
    }
  });
});
