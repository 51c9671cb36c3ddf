import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { serverOfContainer } from '../../../src/base/process/container.ts';
import { freePort } from '../../config-files/hook-run.ts';
import { MAIN, startServer } from '../../support/server.ts';

describe('serverOfContainer', () => {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-container-'));
  after(() => rmSync(folder, { recursive: true }));
  const program = join(folder, 'ippool');
  symlinkSync(MAIN, program);
  const socket = join(folder, 'socket');

  const rows: readonly [args: readonly string[], url: RegExp][] = [
    [['--host', '0.0.0.0'], /^http:\/\/127\.0\.0\.1:\d+$/],
    [['--host', '127.0.0.2'], /^http:\/\/127\.0\.0\.2:\d+$/],
    [['--host', '::'], /^http:\/\/127\.0\.0\.1:\d+$/],
    [['--host', '::1'], /^http:\/\/\[::1\]:\d+$/],
    [['--socket', socket], new RegExp(`^unix:${socket}$`)],
  ];
  for (const [args, url] of rows) {
    it(`inside a container, the CLI finds the URL of a server that was started with ${args[0] ?? ''} ${args[1]?.replace(folder, '') ?? ''}`, async (t) => {
      const server = await startServer({
        command: [process.execPath, program],
        args: ['--memory', '--insecure-no-auth', ...args],
      });
      t.after(() => server.kill('SIGKILL'));
      const found = serverOfContainer(server.pid) ?? '';
      assert.match(found, url);
      if (!args.includes(socket)) assert.equal(new URL(found).port, new URL(server.url).port);
    });
  }

  for (const args of [
    ['--host', '127.0.0.1'],
    ['--host', '::1'],
    ['--socket', join(folder, 'api')],
  ] as const) {
    it(`inside a container, the CLI finds the server's API rather than its metrics port, with ${args.join(' ').replace(folder, '')}`, async (t) => {
      const server = await startServer({
        command: [process.execPath, program],
        args: ['--memory', '--metrics-port', `127.0.0.1:${await freePort()}`, ...args],
      });
      t.after(() => server.kill('SIGKILL'));
      assert.equal(new URL(serverOfContainer(server.pid) ?? '').href, new URL(server.url).href);
    });
  }

  it('inside a container, the CLI finds a server that is the child of an init process, as with docker run --init', async (t) => {
    // sh stays the parent, because a command follows.
    const command = ['sh', '-c', '"$0" "$@"; exit', process.execPath, program] as const;
    const server = await startServer({ command, args: ['--memory'] });
    const found = serverOfContainer(server.pid);
    t.after(() => server.kill('SIGKILL'));
    assert.equal(new URL(found ?? '').port, new URL(server.url).port);
    const child = readFileSync(`/proc/${server.pid}/task/${server.pid}/children`, 'utf8');
    process.kill(Number(child), 'SIGKILL');
  });

  it('inside a container, the CLI finds no server if process 1 is another program', () => {
    assert.equal(serverOfContainer(), undefined);
    assert.equal(serverOfContainer(process.pid), undefined);
  });
});
