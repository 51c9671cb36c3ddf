import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { runCli } from '../support/cli.ts';
import { startServer } from '../support/server.ts';
import { missingTools } from '../support/programs/tools.ts';

const UNIT = fileURLToPath(new URL('../../config/ippool.service', import.meta.url));
/** In tenths; systemd-analyze calls anything up to 2 "safe" or "OK". The unit has 17 with systemd 252. */
const EXPOSURE = 20;

const run = promisify(execFile);

describe('config/ippool.service', { skip: missingTools({ 'systemd-analyze': 'systemd', strace: 'strace' }) }, () => {
  let folder: string;
  let text: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'ippool-unit-'));
    text = await readFile(UNIT, 'utf8');
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const values = (key: string) => [...text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value = '']) => value);

  it('ippool.service has only lines that systemd understands', async () => {
    // systemd checks that the command exists, so the test replaces it.
    const copy = join(folder, 'ippool.service');
    await writeFile(copy, text.replace(/^ExecStart=.*$/m, `ExecStart=${process.execPath}`));
    const { stdout, stderr } = await run('systemd-analyze', ['verify', '--man=no', copy]);
    assert.equal(stdout + stderr, ''); // for an unknown key, systemd only prints a warning
  });

  it('`ippool install --systemd` prints ippool.service, and the installation steps on stderr', async () => {
    const { code, stdout, stderr } = await runCli(['install', '--systemd']);
    assert.deepEqual([code, stdout], [0, text]);
    assert.match(stderr, /systemctl enable --now ippool/);
    assert.equal((await runCli(['install'])).code, 2);
  });

  it('ippool.service is tightly sandboxed', async () => {
    const threshold = [`--threshold=${EXPOSURE}`, '--offline=true', '--no-pager'];
    await run('systemd-analyze', ['security', ...threshold, UNIT]);
  });

  it("ippool.service waits for the server's readiness notification", () => {
    assert.deepEqual(values('Type'), ['notify']);
    assert.deepEqual(values('NotifyAccess'), ['all']);
  });

  it('ippool.service stores the data in a folder that it may write to', () => {
    assert.deepEqual(values('StateDirectory'), ['ippool']);
    assert.ok(values('Environment').includes('IPPOOL_DATA=%S/ippool'));
  });

  it('ippool.service does not restart after exit codes that a restart cannot fix', () => {
    assert.deepEqual(values('RestartPreventExitStatus'), ['2 65 74 78']);
    assert.deepEqual(values('Restart'), ['on-failure']);
  });

  it('ippool.service gives the server more time to stop than the 15 s that a shutdown can take', () => {
    assert.deepEqual(values('TimeoutStopSec'), ['20']);
  });

  it('ippool.service allows every system call needed to start, allocate, lock, notify, and stop', async (t) => {
    const trace = join(folder, 'trace');
    const server = await startServer({
      // -f includes the calls of threads and child processes.
      command: ['strace', '-f', '-qq', '-o', trace, process.execPath, MAIN],
      args: ['--data', join(folder, 'data')],
      env: { NOTIFY_SOCKET: join(folder, 'nobody-listens') },
    });
    t.after(() => server.kill('SIGKILL'));
    const response = await fetch(new URL('/api/v1/ip/allocate', server.url), {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ vm_id: 'vm-1' }),
    });
    assert.equal(response.status, 201);
    // strace ignores SIGTERM while it traces: the server receives it, and strace exits with the server's code.
    process.kill(await childOf(server.pid), 'SIGTERM');
    assert.equal((await server.exited).code, 0);

    const used = new Set((await readFile(trace, 'utf8')).match(/(?<=^\d+ +)[a-z]\w*(?=\()/gm));
    for (const name of ['pwrite64', 'flock', 'execve', 'sendmsg']) assert.ok(used.has(name), `${name} was not seen`);
    const sets = values('SystemCallFilter').flatMap((list) => list.split(' '));
    const allowed = new Set((await Promise.all(sets.map(callsOf))).flat());
    assert.deepEqual(
      [...used].filter((name) => !allowed.has(name)),
      [],
    );
  });
});

const MAIN = fileURLToPath(new URL('../../dist/main.js', import.meta.url));

/** The system calls of a set such as @system-service, including nested sets. */
async function callsOf(set: string): Promise<string[]> {
  const { stdout } = await run('systemd-analyze', ['syscall-filter', '--no-pager', set]);
  const entries = [...stdout.matchAll(/^ {4}([@\w-]+)$/gm)].map(([, entry = '']) => entry);
  const nested = await Promise.all(entries.filter((entry) => entry.startsWith('@')).map(callsOf));
  return [...entries, ...nested.flat()];
}

async function childOf(pid: number): Promise<number> {
  return Number((await readFile(`/proc/${pid}/task/${pid}/children`, 'utf8')).trim().split(' ')[0]);
}
