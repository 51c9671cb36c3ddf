import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, openSync, readFileSync, readlinkSync } from 'node:fs';
import { connect, createServer, Socket } from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { scratch } from '../../faults/serving.ts';
import { LIMIT_MS } from '../../support/limit.ts';
import { missingTools } from '../../support/programs/tools.ts';
import { MAIN } from '../../support/server.ts';
import { until } from '../../support/until.ts';

/** Each of these requests logs a line of 4 KB. Together, they exceed every buffer. */
const REQUESTS = 400;
/** This many requests fill the output itself, but not the backlog. */
const FEWER_REQUESTS = 150;
const LONG_PATH = `/api/v1/ip/${'x'.repeat(4000)}`;
const SERVE = ['serve', '--memory', '--log-level', 'trace', '--port', '0'];

/** An output that its reader can stop. */
interface Output {
  readonly writer: number | Socket;
  readonly reader: Readable;
  stop(): void;
  resume(): void;
}

async function openTerminal(t: TestContext): Promise<Output> {
  const script = spawn('script', ['-qfc', 'echo $$; exec cat', '/dev/null'], { env: { PATH: process.env.PATH } });
  t.after(() => script.kill('SIGKILL'));
  const [pid] = await once(script.stdout, 'data');
  const writer = openSync(readlinkSync(`/proc/${parseInt(String(pid))}/fd/1`), constants.O_RDWR | constants.O_NOCTTY);
  t.after(() => closeSync(writer));

  // Ctrl-S and Ctrl-Q have the same effect, but the test could not tell when they have arrived.
  const flow = (action: string) =>
    execFileSync('perl', ['-MPOSIX', '-e', `tcflow(1, ${action})`], { stdio: ['ignore', writer] });
  return { writer, reader: script.stdout, stop: () => flow('TCOOFF'), resume: () => flow('TCOON') };
}

function openPipe(t: TestContext): Output {
  const path = join(scratch(t), 'pipe');
  execFileSync('mkfifo', [path]);
  const reader = new Socket({ fd: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), writable: false });
  const writer = openSync(path, 'w');
  t.after(() => closeSync(writer));
  return shared(t, writer, reader);
}

async function openSocket(t: TestContext): Promise<Output> {
  const path = join(scratch(t), 'socket');
  const listener = createServer().listen(path);
  const writer = connect(path);
  const [reader] = await once(listener, 'connection');
  listener.close();
  t.after(() => writer.destroy());
  return shared(t, writer, reader);
}

function shared(t: TestContext, writer: Output['writer'], reader: Socket): Output {
  t.after(() => reader.destroy());
  const stop = () => {
    reader.pause();
    spawn('true', { stdio: ['ignore', writer, 'ignore'] }); // Node switches a child's output to blocking mode.
  };
  return { writer, reader, stop, resume: () => reader.resume() };
}

function runOn(t: TestContext, { writer, reader }: Output, args: string[]) {
  const child = spawn(process.execPath, [MAIN, ...args], {
    env: { PATH: process.env.PATH },
    stdio: ['ignore', writer, writer],
  });
  t.after(() => child.kill('SIGKILL'));
  let printed = '';
  reader.setEncoding('utf8').on('data', (text: string) => (printed += text));
  return {
    child,
    printed: () => printed,
    exited: () => once(child, 'exit', { signal: AbortSignal.timeout(LIMIT_MS) }),
  };
}

async function flood(url: string, requests = REQUESTS): Promise<void> {
  const signal = AbortSignal.timeout(LIMIT_MS);
  for (let i = 0; i < requests; i++) assert.equal((await fetch(url + LONG_PATH, { signal })).status, 400);
}

describe('an output that has stopped', { skip: missingTools({ script: 'bsdutils', perl: 'perl-base' }) }, () => {
  const outputs = { terminal: openTerminal, 'shared pipe': openPipe, 'shared socket': openSocket };
  for (const [name, open] of Object.entries(outputs)) {
    it(`a stopped ${name} holds up no request and no stop, keeps its mode, and learns how many lines it missed`, async (t) => {
      const output = await open(t);
      const { child, printed, exited } = runOn(t, output, SERVE);
      const url = await until('the server is ready', () => /ready on (http:\/\/[\d.]+:\d+)\D/.exec(printed())?.[1]);
      const isBlocking = () => {
        const [, flags] = /flags:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/fdinfo/1`, 'utf8'))!;
        return (parseInt(flags!, 8) & constants.O_NONBLOCK) === 0;
      };

      output.stop();
      await flood(url);
      await until('the output is in blocking mode', isBlocking);

      output.resume();
      const dropped = await until('the gap is logged', () => /dropped (\d+) log lines/.exec(printed())?.[1]);
      const written = printed().split(LONG_PATH).length - 1;
      assert.equal(written + Number(dropped), REQUESTS);

      output.stop();
      await flood(url, FEWER_REQUESTS);
      child.kill('SIGTERM');
      assert.deepEqual(await exited(), [0, null]);
    });
  }

  it('a server that cannot start exits although its terminal is stopped', async (t) => {
    const terminal = await openTerminal(t);
    terminal.stop();
    const { exited } = runOn(t, terminal, ['serve', '--memory', '--socket', join(scratch(t), 'missing/socket')]);
    const [code] = await exited();
    assert.ok(code > 0);
  });
});
