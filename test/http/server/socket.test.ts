import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { PoolError } from '../../../src/errors.ts';
import { listenOnSocket } from '../../../src/http/server/server.ts';
import { createTestApp } from '../../support/app.ts';
import { missingTools } from '../../support/programs/tools.ts';

const RACER = fileURLToPath(new URL('socket-race.ts', import.meta.url));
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

/** Everything that a server sends to a new connection. */
async function textFrom(path: string): Promise<string> {
  let text = '';
  for await (const chunk of connect(path).setEncoding('utf8')) text += chunk as string;
  return text;
}

/** Creates stale files: the sockets of a process that was killed. */
function leaveStale(...paths: string[]): void {
  const script = `let left = process.argv.length - 1;
for (const path of process.argv.slice(1))
  require('node:net').createServer().listen(path, () => --left || process.kill(process.pid, 'SIGKILL'))`;
  spawnSync(process.execPath, ['-e', script, ...paths]);
  for (const path of paths) assert.equal(statSync(path).isSocket(), true);
}

const refused = (remedy: RegExp) => (error: unknown) =>
  error instanceof PoolError && error.code === 'listen_failed' && remedy.test(error.message);

describe('http.listenOnSocket', () => {
  it('creates a socket for its user and group, and removes it when it closes', async () => {
    const { path, url, server } = await start('a');
    assert.equal(url, `unix:${path}`);
    assert.equal(statSync(path).mode & 0o777, 0o660);
    writeFileSync(join(folder, 'other'), '', { mode: 0o666 });
    assert.notEqual(statSync(join(folder, 'other')).mode & 0o004, 0); // the umask is as before
    assert.equal(await allocate(path, { Host: 'localhost' }), 201);
    await server.close();
    assert.equal(existsSync(path), false);
  });

  it('accepts any Host, because web pages cannot reach it', async (t) => {
    const { path, server } = await start('b');
    t.after(() => server.close());
    assert.equal(await allocate(path, { Host: 'docker.example' }), 201);
    assert.equal(await allocate(path, { Host: '%2frun%2fippool.sock' }), 200);
  });

  it('replaces a stale file', async (t) => {
    const path = join(folder, 'c');
    leaveStale(path);
    const { server } = await start('c');
    t.after(() => server.close());
    assert.equal(await allocate(path, { Host: 'a' }), 201);
  });

  it('refuses the stale file of another user, and keeps it', { skip: process.getuid?.() !== 0 }, (t) => {
    const shared = mkdtempSync('/tmp/ippool-socket-'); // another user may not be able to enter TMPDIR
    t.after(() => rmSync(shared, { recursive: true }));
    chmodSync(shared, 0o1777);
    const path = join(shared, 'a');
    leaveStale(path);
    chmodSync(path, 0o777);
    const script = `import { createServer } from 'node:net';
import { bindSocket } from '${new URL('../../../src/http/server/socket.ts', import.meta.url).href}';
process.setuid(65534);
await bindSocket(createServer().unref(), process.argv[1]).catch(({ code, message }) => console.log(code, message));`;
    const { stdout } = spawnSync(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script, path]);
    assert.match(String(stdout), /^listen_failed .*may not replace the stale socket/);
    assert.equal(statSync(path).uid, 0);
  });

  it('lets only one of two servers replace a stale file', async (t) => {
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

  // Slow system calls, so that the processes meet between any two of them.
  const calls = 'rename,link,unlink,bind,listen';
  const slowly = `-D -f -qq -o /dev/null -e trace=${calls} -e inject=${calls}:delay_exit=10000`.split(' ');

  it(
    'lets exactly one of several processes replace a stale file',
    { skip: missingTools({ strace: 'strace' }) },
    async (t) => {
      const paths = Array.from({ length: 20 }, (_, index) => join(folder, `many-${index}`));
      leaveStale(...paths);
      const start = String(Date.now() + 4000);
      const racers = Array.from({ length: 4 }, () => {
        const args = [...slowly, process.execPath, '--import', 'tsx', RACER, start, ...paths];
        return spawn('strace', args, { stdio: ['ignore', 'pipe', 'inherit'] });
      });
      t.after(() => racers.forEach((racer) => racer.kill('SIGKILL')));
      const signal = AbortSignal.timeout(60_000);
      const lines = await Promise.all(
        racers.map(async ({ stdout }) => String((await once(stdout, 'data', { signal }))[0])),
      );
      const listens = lines.map((line) => JSON.parse(line) as string[]);
      for (const path of paths) {
        const pids = racers.flatMap(({ pid }, at) => (listens[at]?.includes(path) ? [String(pid)] : []));
        assert.deepEqual(pids, [await textFrom(path)], path);
      }
    },
  );

  it('refuses a socket in use, and keeps it', async (t) => {
    const path = join(folder, 'd');
    const other = createServer((socket) => socket.end());
    await new Promise<void>((resolve) => other.listen(path, resolve));
    t.after(() => other.close());
    await assert.rejects(start('d'), refused(/another process listens there/));
    assert.equal(statSync(path).isSocket(), true);
  });

  it('refuses a file that is not a socket, and a missing folder', async () => {
    writeFileSync(join(folder, 'e'), 'precious');
    await assert.rejects(start('e'), refused(/is not a socket/));
    assert.equal(readFileSync(join(folder, 'e'), 'utf8'), 'precious');
    await assert.rejects(start('none/f'), refused(/its folder does not exist/));
  });
});
