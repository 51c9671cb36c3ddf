import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, it } from 'node:test';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { SOURCE } from './checkout.ts';
import { spawnRun } from './run.ts';

const BINS = {
  // Ubuntu 22.04 has Node 12, and Debian 12 has Node 18.
  12: () => join(cached('nodejs-conda-12'), 'bin'),
  18: () => join(cached('nodejs-conda-18'), 'bin'),
};

for (const [major, bin] of Object.entries(BINS)) {
  describe(`Node ${major}`, { skip: missingProgram(bin) }, () => {
    for (const line of ['src/bin.cjs --version', 'npm start --silent -- --version']) {
      it(`on an old Node.js, ${line} prints one sentence about the required version`, async () => {
        const env = {
          PATH: `${bin()}:${dirname(process.execPath)}:/usr/bin:/bin`,
          npm_config_update_notifier: 'false',
        };
        const run = spawnRun('sh', ['-c', line], { cwd: SOURCE, env });
        assert.equal((await run.exited).code, 2, run.stderr());
        const sentence = `^ippool needs Node.js 26 or later, but ${bin()}/node is ${major}[.\\d]+: install .*\n$`;
        assert.match(run.stderr(), new RegExp(sentence));
        assert.equal(run.stdout(), '');
      });
    }
  });
}

// Node 12 and 18 cannot even parse the library, so the current Node claims a version that can.
describe('the library on Node 24', () => {
  it('refuses to open a pool, and leaves its folder alone', async () => {
    const data = join(tmpdir(), `ippool-old-node-${process.pid}`);
    const program = `import { open } from 'ippool';
      Object.defineProperty(process.versions, 'node', { value: '24.0.0' });
      await open({ data: process.argv[1] }).catch(({ code, message }) => console.log(code, message));`;
    const run = spawnRun(process.execPath, ['--input-type=module', '--eval', program, data], { cwd: SOURCE });
    assert.equal((await run.exited).code, 0, run.stderr());
    assert.match(run.stdout(), /^usage ippool needs Node.js 26 or later, but this program runs on 24\./);
    assert.equal(existsSync(data), false);
  });
});
