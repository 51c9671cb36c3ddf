import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';

const RUNNER = fileURLToPath(new URL('../run.mjs', import.meta.url));
const PASSES = `it('passes', () => {});`;
const SKIPS = `${PASSES} describe('lacks a program', { skip: 'missing' }, () => {});`;

/** Runs a folder with these files. */
function runFolder(files: Record<string, string>, { args = [] as string[], env = {} } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-runner-'));
  try {
    writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(folder, name), `import { after, describe, it } from 'node:test';\n${text}`);
    const options = { env: { PATH: process.env.PATH, ...env }, encoding: 'utf8' } as const;
    return spawnSync(process.execPath, [RUNNER, ...args, folder], options);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describe('the test runner', () => {
  it('prints the seed, gives it to fast-check, and prints the time of each file', () => {
    const test = `import fc from ${JSON.stringify(import.meta.resolve('fast-check'))};
      it('seed is ' + fc.readConfigureGlobal().seed, () => {});`;
    const { status, stdout } = runFolder({ 'a.test.ts': test }, { args: ['--times'], env: { IPPOOL_SEED: '42' } });
    assert.equal(status, 0, stdout);
    assert.match(stdout, /^IPPOOL_SEED=42$/m);
    assert.match(stdout, /seed is 42/);
    assert.match(stdout, /^ +\d+\.\d +\d+\.\d {2}.*a\.test\.ts$/m);
  });

  it('finishes a file, with its hooks, before it loads the next one into the same process', () => {
    const test = `if (globalThis.isOpen) throw new Error('the previous file is still open');
      globalThis.isOpen = true;
      after(() => { globalThis.isOpen = false; });
      await new Promise((resolve) => setImmediate(resolve));
      it('is open', () => { if (!globalThis.isOpen) throw new Error('closed'); });`;
    const count = 2 * (availableParallelism() + 1);
    const { status, stdout } = runFolder(
      Object.fromEntries(Array.from({ length: count }, (_, index) => [`${index}.test.ts`, test])),
    );
    assert.equal(status, 0, stdout);
    assert.match(stdout, new RegExp(`pass ${count}$`, 'm'));
  });

  const failures = {
    'a test fails': [`it('fails', () => { throw new Error(); });`, /Tests failed/],
    'a file cannot be loaded': [`${PASSES} throw new Error();`, /Tests failed/],
    'no test ran': ['', /No test ran/],
    'a test of the default tier is skipped': [SKIPS, /default tier does not allow: lacks a program/],
    'a process exits early': [`it('exits', () => process.exit(0));`, /ended before .*a\.test\.ts/],
  } as const;
  for (const [name, [test, message]] of Object.entries(failures)) {
    it(`fails when ${name}`, () => {
      const { status, stderr } = runFolder({ 'a.test.ts': test });
      assert.match(stderr, message);
      assert.equal(status, 1);
    });
  }

  it('lets another tier skip, except in CI', () => {
    const [files, args] = [{ 'a.integration.test.ts': SKIPS }, ['--tier', 'integration']];
    assert.equal(runFolder(files, { args }).status, 0);
    const { status, stderr } = runFolder(files, { args, env: { CI: 'true' } });
    assert.match(stderr, /CI does not allow: lacks a program/);
    assert.equal(status, 1);
  });

  it('rejects an unknown tier', () => {
    const { status, stderr } = runFolder({}, { args: ['--tier', 'slow'] });
    assert.match(stderr, /no tier "slow"/);
    assert.equal(status, 2);
  });
});
