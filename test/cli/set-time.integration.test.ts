import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { runCli } from '../support/cli.ts';
import { startServer } from '../support/server.ts';

const YEAR_MS = 365 * 24 * 3_600_000;
/** In the process of a server: its clock is 30 years ahead. */
const AHEAD = `const right = Date.now; Date.now = () => right() + ${30 * YEAR_MS};`;
const isNow = (text: string) => Math.abs(Date.parse(text) - Date.now()) < YEAR_MS;

describe('ippool journal set-time', () => {
  it("journal set-time brings the service's time back to the present after the server ran with a clock that was years ahead", async (t) => {
    const dir = await mkdtemp(join(tmpdir(), 'ippool-ahead-'));
    t.after(() => rm(dir, { recursive: true }));
    const data = join(dir, 'data');
    const allocate = async (vm: string, env = {}) => {
      const server = await startServer({ args: ['--data', data], env });
      const { stdout } = await runCli(['allocate', '--vm', vm, '--ttl', '1h', '--json', '--server', server.url]);
      await server.stop();
      const { ip, allocated_at } = JSON.parse(stdout) as { ip: string; allocated_at: string };
      return { ip, allocated_at, log: server.stdout() };
    };
    await allocate('vm-1', { NODE_OPTIONS: `--import "data:text/javascript,${encodeURIComponent(AHEAD)}"` });
    const wrong = await allocate('vm-2');
    assert.equal(isNow(wrong.allocated_at), false, 'time continues from the newest record');
    assert.match(wrong.log, /run: ippool journal set-time/);

    const dry = await runCli(['journal', 'set-time', '--dry-run', data]);
    assert.match(
      dry.stdout,
      /^ +1 networks later than .*\n +2 allocations later than .*\nNothing was changed/,
      dry.stderr,
    );
    assert.equal((await runCli(['journal', 'set-time', data, '--to', '1999-01-01'])).code, 2);
    assert.equal((await runCli(['journal', 'set-time', data, '--to', '2999-01-01'])).code, 2);
    assert.equal((await runCli(['journal', 'set-time', '--dry-run', data])).stdout.split('\n').length, 4);

    const done = await runCli(['journal', 'set-time', data]);
    assert.equal(done.code, 0, done.stderr);
    const [, backup = ''] = /files from before are in (\S+)/.exec(done.stdout) ?? [];
    assert.match((await runCli(['journal', 'verify', backup])).stdout, /: sound; .* 2 allocations/);
    assert.match((await runCli(['journal', 'verify', data])).stdout, /: sound; .* 2 allocations/);
    assert.match((await runCli(['journal', 'set-time', data])).stdout, /nothing is later than/);

    const right = await allocate('vm-3');
    assert.ok(isNow(right.allocated_at), right.allocated_at);
    assert.doesNotMatch(right.log, /set-time/);
    assert.equal((await allocate('vm-1')).ip, '172.16.0.2');
  });
});
