import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { PoolError } from '../../../../src/base/errors.ts';
import { listenOnSocket } from '../../../../src/server/http/server/server.ts';
import { createTestApp } from '../../../support/app.ts';
import { leaveStale } from './stale-sockets.ts';

const folder = mkdtempSync(join(tmpdir(), 'ippool-socket-'));
after(() => rmSync(folder, { recursive: true }));

async function start(name: string) {
  const { handler } = await createTestApp({ allowedHosts: 'any' });
  const path = join(folder, name);
  const server = await listenOnSocket(handler, path);
  return { path, url: server.url, server };
}

/** Sends an allocation over a socket. */
function allocate(socketPath: string, headers: Record<string, string>): Promise<number> {
  return new Promise((resolve, reject) => {
    const call = request({ socketPath, method: 'POST', path: '/api/v1/ip/allocate', headers, agent: false });
    call.once('response', (response) => {
      response.resume();
      resolve(response.statusCode ?? 0);
    });
    call.once('error', reject);
    call.end('{"vm_id":"vm-1"}');
  });
}

const refused = (remedy: RegExp) => (error: unknown) =>
  error instanceof PoolError && error.code === 'listen_failed' && remedy.test(error.message);

describe('http.listenOnSocket', () => {
  it('the server creates its Unix socket with access for its user and group only, and removes the file when it closes', async () => {
    const { path, url, server } = await start('a');
    assert.equal(url, `unix:${path}`);
    assert.equal(statSync(path).mode & 0o777, 0o660);
    writeFileSync(join(folder, 'other'), '', { mode: 0o666 });
    assert.notEqual(statSync(join(folder, 'other')).mode & 0o004, 0); // the umask is as before
    assert.equal(await allocate(path, { Host: 'localhost' }), 201);
    await server.close();
    assert.equal(existsSync(path), false);
  });

  it('a Unix socket accepts any Host header, because web pages cannot reach it', async (t) => {
    const { path, server } = await start('b');
    t.after(() => server.close());
    assert.equal(await allocate(path, { Host: 'docker.example' }), 201);
    assert.equal(await allocate(path, { Host: '%2frun%2fippool.sock' }), 200);
  });

  it('the server replaces a Unix socket file on which no process listens any more, and serves requests there', async (t) => {
    const path = join(folder, 'c');
    leaveStale(path);
    const { server } = await start('c');
    t.after(() => server.close());
    assert.equal(await allocate(path, { Host: 'a' }), 201);
  });

  it('when two servers start at once on the same stale Unix socket file, one listens and the other fails', async (t) => {
    const path = join(folder, 'race');
    leaveStale(path);
    const starts = await Promise.allSettled([start('race'), start('race')]);
    const winners = starts.flatMap((start) => (start.status === 'fulfilled' ? [start.value] : []));
    t.after(() => Promise.all(winners.map(({ server }) => server.close())));
    assert.equal(winners.length, 1);
    const [error] = starts.flatMap((start) => (start.status === 'rejected' ? [start.reason as unknown] : []));
    assert.ok(refused(/another process listens there/)(error), String(error));
    assert.equal(await allocate(path, { Host: 'a' }), 201);
  });

  it('the server refuses to start on a Unix socket on which another process listens, and keeps the socket file', async (t) => {
    const path = join(folder, 'd');
    const other = createServer((socket) => socket.end());
    await new Promise<void>((resolve) => other.listen(path, resolve));
    t.after(() => other.close());
    await assert.rejects(start('d'), refused(/another process listens there/));
    assert.equal(statSync(path).isSocket(), true);
  });

  it('the server refuses a Unix socket path that is an ordinary file or lies in a missing folder', async () => {
    writeFileSync(join(folder, 'e'), 'precious');
    await assert.rejects(start('e'), refused(/is not a socket/));
    assert.equal(readFileSync(join(folder, 'e'), 'utf8'), 'precious');
    await assert.rejects(start('none/f'), refused(/its folder does not exist/));
  });
});
