import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { cached } from '../support/programs/cache.ts';
import { missingProgram } from '../support/programs/tools.ts';
import { startServer } from '../support/server.ts';
import { SOURCE } from './checkout.ts';
import { spawnRun } from './run.ts';

// Ubuntu 22.04 has Node 12, and Debian 12 has Node 18.
for (const major of ['12', '18']) {
  const bin = () => join(cached(`nodejs-conda-${major}`), 'bin');

  describe(`Node ${major}`, { skip: missingProgram(bin) }, () => {
    for (const line of ['src/bin.cjs --version', 'npm start --silent -- --version']) {
      it(`on an old Node.js, ${line} prints one sentence about the required version`, async () => {
        const env = { PATH: `${bin()}:/usr/bin:/bin`, npm_config_update_notifier: 'false' };
        const run = spawnRun('sh', ['-c', line], { cwd: SOURCE, env });
        assert.equal((await run.exited).code, 2, run.stderr());
        const sentence = `^ippool needs Node.js 20.19 or later, but ${bin()}/node is ${major}[.\\d]+: install .*\n$`;
        assert.match(run.stderr(), new RegExp(sentence));
        assert.equal(run.stdout(), '');
      });
    }
  });
}

const node21 = () => join(cached('nodejs-org-21'), 'package/bin/node');

describe('Node 21, which lacks functions of 20.19', { skip: missingProgram(node21) }, () => {
  const ippool = (...args: string[]) => spawnRun(node21(), ['src/bin.cjs', ...args], { cwd: SOURCE, env: {} });

  it('"ippool network list" works on Node 21, although the server does not support that version', async (t) => {
    const server = await startServer({ args: ['--memory'] });
    t.after(() => server.stop());
    const run = ippool('network', 'list', '--server', server.url);
    assert.equal((await run.exited).code, 0, run.stderr());
    assert.match(run.stdout(), /172\.16\.0\.0/);
  });

  it('on Node 21, the server does not start, and prints one sentence about the required version', async () => {
    const run = ippool('serve', '--memory', '--port', 'none');
    assert.equal((await run.exited).code, 2, run.stderr());
    assert.match(run.stderr(), /^ippool: Node\.js 21[.\d]+ cannot run the service .* install Node\.js 22\.2 or later/);
  });
});

const node22 = () => join(cached('nodejs-org-22.9'), 'package/bin/node');

describe('Node 22.9, which aborts if the compile cache gets options', { skip: missingProgram(node22) }, () => {
  it('a command works on Node 22.9', async () => {
    const run = spawnRun(node22(), ['src/bin.cjs', '--version'], { cwd: SOURCE, env: {} });
    assert.equal((await run.exited).code, 0, run.stderr());
    assert.match(run.stdout(), /\d+\.\d+\.\d+/);
  });
});
