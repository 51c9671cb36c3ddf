import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { MAIN, startServer } from '../../support/server.ts';
import { missingTools } from '../../support/programs/tools.ts';
import { until } from '../../support/until.ts';

/** Makes the process send itself SIGTERM when it reports that it is ready. */
const SIGNAL_WHEN_READY = `
  import programs from 'node:child_process';
  import { syncBuiltinESMExports } from 'node:module';
  const { spawn } = programs;
  programs.spawn = (program, args, options) => {
    if (args.includes('READY=1')) process.kill(process.pid, 'SIGTERM');
    return spawn(program, args, options);
  };
  syncBuiltinESMExports();
`;

describe('Type=notify', { skip: missingTools({ 'systemd-notify': 'systemd', perl: 'perl-base' }) }, () => {
  it('the server notifies systemd with its own process ID when it is ready, and when it stops', async (t) => {
    const manager = await listen(t);
    const server = await startServer({ args: ['--memory'], env: { NOTIFY_SOCKET: manager.path } });
    t.after(() => server.kill('SIGKILL'));
    const ready = await manager.received('READY=1');
    assert.match(ready, new RegExp(`^MAINPID=${server.pid}\\b`, 'm'));
    assert.match(ready, new RegExp(`^STATUS=.*172\\.16\\.0\\.0/24.*${server.url}`, 'm'));
    assert.doesNotMatch(ready, /STOPPING/);

    assert.equal((await server.stop()).code, 0);
    assert.match(await manager.received('STOPPING=1'), /^STOPPING=1\nALIVE=1$/m);
    assert.doesNotMatch(server.stdout(), /cannot notify systemd/);
  });

  it('the server shuts down cleanly on a signal that arrives just as it becomes ready', async (t) => {
    const manager = await listen(t);
    const preload = `--import=data:text/javascript,${encodeURIComponent(SIGNAL_WHEN_READY)}`;
    const server = await startServer({
      args: ['--memory'],
      env: { NOTIFY_SOCKET: manager.path },
      command: [process.execPath, preload, MAIN],
    });
    t.after(() => server.kill('SIGKILL'));
    assert.equal((await server.exited).code, 0);
    assert.match(server.stdout(), /"stopped"/);
  });

  it('the server still serves if systemd-notify is missing, and logs that', async (t) => {
    const manager = await listen(t);
    const env = { NOTIFY_SOCKET: manager.path, PATH: '/nonexistent' };
    const server = await startServer({ args: ['--memory'], env });
    t.after(() => server.kill('SIGKILL'));
    assert.equal((await fetch(new URL('/readyz', server.url))).status, 200);
    assert.equal((await server.stop()).code, 0);
    assert.match(server.stdout(), /systemd-notify is missing/);
  });
});

/**
 * Prints every datagram, as lines, and whether the process that it is about still lives. recv(2) drops the file descriptor of the BARRIER=1 that systemd-notify sends last and
 * waits for; socat would keep it, and systemd-notify then gives up after 5 s.
 */
const RECEIVER = `
  $| = 1;
  socket(S, AF_UNIX, SOCK_DGRAM, 0) && bind(S, sockaddr_un($ARGV[0])) or die $!;
  while (defined recv(S, $text, 4096, 0)) {
    my $alive = $text =~ /^MAINPID=(\\d+)/m && kill(0, $1) ? 1 : 0;
    print "$text\\nALIVE=$alive\\n";
  }
`;

interface Manager {
  readonly path: string;
  /** All that came so far. */
  text(): string;
  /** Resolves with all that came as soon as a word is in it. */
  received(word: string): Promise<string>;
}

/** Stands in for the service manager: a unix datagram socket, which Node cannot open. */
async function listen(t: TestContext): Promise<Manager> {
  const folder = await mkdtemp(join(tmpdir(), 'ippool-notify-'));
  const path = join(folder, 'notify');
  const receiver = spawn('perl', ['-MSocket', '-e', RECEIVER, path], { stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(async () => {
    receiver.kill();
    await rm(folder, { recursive: true, force: true });
  });
  let text = '';
  receiver.stdout.setEncoding('utf8').on('data', (chunk: string) => (text += chunk));
  await until(() => existsSync(path), { details: () => text });
  return {
    path,
    text: () => text,
    received: async (word) => {
      await until(word, () => text.includes(word), { everyMs: 10, details: () => text });
      return text;
    },
  };
}
