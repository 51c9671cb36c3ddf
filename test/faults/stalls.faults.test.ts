import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { missingTools } from '../support/programs/tools.ts';
import { until } from '../support/until.ts';
import { HookCallers } from './hook-callers.ts';
import { scratch, serve } from './serving.ts';

const args = ['--network', '10.9.0.0/24'];

describe('a single server that stalls', () => {
  it(
    'VMs that restart while the disk is slow keep their addresses',
    { skip: missingTools({ strace: 'strace' }) },
    async (t) => {
      const data = scratch(t);
      const hooks = new HookCallers();
      t.after(() => hooks.close());
      // Each write takes two seconds, except the two of the server's start. strace counts calls per thread, so use only one.
      const strace =
        'strace -D -f --seccomp-bpf -o /dev/null -e trace=pwrite64 -e inject=pwrite64:delay_enter=2s:when=3+';
      const env = { UV_THREADPOOL_SIZE: '1', UV_USE_IO_URING: '0' };
      const slow = await serve(t, { data, args, env, under: strace.split(' ') });

      await hooks.start(slow.url);
      await hooks.stop(slow.url, slow.url);
      await hooks.start(slow.url);
      assert.ok(hooks.timeouts > 0, 'the disk was not slow');

      await slow.stop(); // This finishes the writes that are under way.
      await hooks.check((await serve(t, { data, args })).url);
    },
  );

  it('VMs that restart while the server is paused keep their addresses', async (t) => {
    const { url, child } = await serve(t, { data: scratch(t), args });
    const hooks = new HookCallers();
    t.after(() => hooks.close());
    await hooks.start(url);

    // The starts reuse open connections, so the server reads them before it has accepted those of the releases.
    child.kill('SIGSTOP');
    await hooks.stop(url, url);
    const started = hooks.start(url);
    assert.equal(await hooks.attempt(url, 'GET', 'ip/stats'), undefined);
    child.kill('SIGCONT');

    await started;
    await hooks.settle(url);
    await hooks.check(url);
  });

  it('a pause drops and logs only the releases whose senders have left, and only until the server has recovered', async (t) => {
    const server = await serve(t, { data: scratch(t), args });
    const { url, child } = server;
    const hooks = new HookCallers();
    t.after(() => hooks.close());
    const statusOf = async (vm: string) => (await fetch(`${url}/api/v1/ip/${vm}`)).status;
    await hooks.start(url);

    child.kill('SIGSTOP');
    const awaited = fetch(`${url}/api/v1/ip/release/generic`, { method: 'DELETE' });
    await hooks.attempt(url, 'DELETE', 'ip/release/plain');
    child.kill('SIGCONT');

    assert.equal((await awaited).status, 200);
    await hooks.settle(url);
    assert.equal(await statusOf('plain'), 200);
    await until('the release is logged', () => /dropped a release of 10\.9\.0\.\d+ from plain/.test(server.stdout()));

    const isReleasedWithoutWaiting = async () => {
      const socket = connect(Number(new URL(url).port), '127.0.0.1');
      socket.write('DELETE /api/v1/ip/release/plain HTTP/1.1\r\nHost: localhost\r\n\r\n', () => socket.destroy());
      await once(socket, 'close');
      return (await statusOf('plain')) === 404;
    };
    await until('a release needs no waiting sender', isReleasedWithoutWaiting, { everyMs: 200 });
  });
});
