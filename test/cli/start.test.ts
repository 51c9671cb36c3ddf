import assert from 'node:assert/strict';
import { isAscii } from 'node:buffer';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { MAIN, startServer } from '../support/server.ts';

const BIN = fileURLToPath(new URL('../../src/bin.cjs', import.meta.url));
const ALLOCATE = [BIN, 'allocate', '--vm', 'vm-1', '-q'];
const ROUNDS = 15;
/** The goal is 2; a busy machine takes 2.2 or more. This finds only a large loss: the other tests check the causes of small ones. */
const MAX_TIMES = 3;

describe('a command', () => {
  let server: Awaited<ReturnType<typeof startServer>>;
  before(async () => (server = await startServer({ args: ['--memory'] })));
  after(() => server.kill('SIGKILL'));

  /** Of one run of Node. Not the time that passes: other tests run at the same time. */
  function cpuSeconds(args: readonly string[]): number {
    // --norc: bash reads ~/.bashrc if its input is a socket, and `times` would count what that runs.
    const script = ['--norc', '-ec', '"$@" > /dev/null; times', 'bash', process.execPath, ...args];
    const text = execFileSync('/bin/bash', script, { env: { IPPOOL_SERVER: server.url }, encoding: 'utf8' });
    const [, children = ''] = text.split('\n');
    return [...children.matchAll(/(\d+)m([\d.]+)s/g)].reduce((sum, [, m, s]) => sum + Number(m) * 60 + Number(s), 0);
  }

  it('takes about twice the time of `node -e 0`', (t) => {
    const ratios = Array.from({ length: ROUNDS }, () => cpuSeconds(ALLOCATE) / cpuSeconds(['-e', '0']));
    const median = ratios.sort((a, b) => a - b)[ROUNDS >> 1] ?? Infinity;
    t.diagnostic(`${median.toFixed(2)} times`);
    assert.ok(median <= MAX_TIMES, `${ratios.map((ratio) => ratio.toFixed(2)).join(', ')} times`);
  });

  it('runs from a code cache that V8 accepts', () => {
    const script = `vm.Script = class extends vm.Script {
      constructor(...args) { super(...args); console.log('rejected:', this.cachedDataRejected); }
    };
    require(process.argv[1]);`;
    const printed = execFileSync(process.execPath, ['-e', script, BIN, '--version'], { env: {}, encoding: 'utf8' });
    assert.match(printed, /^rejected: false\nippool, /);
  });

  it('loads none of the modules of Node that only other commands need', () => {
    const script = `process.on('exit', () => console.log(process.moduleLoadList.join('\\n'))); require(process.argv[1]);`;
    const env = { IPPOOL_SERVER: server.url };
    const loaded = execFileSync(process.execPath, ['-e', script, ...ALLOCATE], { env, encoding: 'utf8' });
    assert.match(loaded, /^NativeModule http$/m);
    assert.doesNotMatch(loaded, /^NativeModule (?:crypto|tls|zlib|readline|fs\/promises)$/m);
  });

  it('is compiled to ASCII: with one other character, all of it takes twice the memory', () => {
    assert.ok(isAscii(readFileSync(MAIN.replace(/js$/, 'cjs'))));
  });

  it('loads further parts of the program when it needs them', () => {
    const args = [BIN, 'list', '--network', 'default', '--output', 'csv', '--server', server.url];
    const { stdout, stderr } = spawnSync(process.execPath, args, { env: {}, encoding: 'utf8' });
    assert.equal(stderr, '');
    assert.match(stdout, /^\w+,\w+/);
  });
});
