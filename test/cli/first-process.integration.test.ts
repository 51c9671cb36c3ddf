import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { describe, it } from 'node:test';
import { LIMIT_MS } from '../support/limit.ts';
import { missingTools } from '../support/programs/tools.ts';
import { MAIN } from '../support/server.ts';

describe('a command that is process 1, as in a container', { skip: missingTools({ unshare: 'util-linux' }) }, () => {
  it('a command that runs as process 1, as in a container, exits on SIGTERM', { timeout: LIMIT_MS }, async (t) => {
    const silent = createServer().listen(0, '127.0.0.1');
    t.after(() => silent.close());
    await once(silent, 'listening');
    const url = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
    const namespaces = ['--user', '--map-root-user', '--pid', '--fork', '--kill-child'];
    const parent = spawn('unshare', [...namespaces, process.execPath, MAIN, 'list', '--server', url], {
      env: { PATH: process.env.PATH },
      stdio: 'ignore',
    });
    t.after(() => parent.kill('SIGKILL'));
    const ended = once(parent, 'exit');
    const [socket] = await Promise.race([
      once(silent, 'connection'),
      ended.then(() => assert.fail('it did not start')),
    ]);
    socket.resume().on('error', () => undefined);
    const pid = Number(readFileSync(`/proc/${parent.pid}/task/${parent.pid}/children`, 'utf8'));
    assert.ok(pid > 1);
    process.kill(pid, 'SIGTERM');
    assert.deepEqual(await ended, [143, null]);
  });
});
