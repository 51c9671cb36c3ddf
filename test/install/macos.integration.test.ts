// The processes run on Linux. imitate-macos.mjs hides /proc from them, and their PATH has Perl, but no flock.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { Postgres } from '../support/programs/postgres.ts';
import { missingPostgres } from '../support/programs/postgres-programs.ts';
import { IS_FULL_SIZE } from '../support/size.ts';
import { SOURCE } from './checkout.ts';
import { type Run, spawnRun } from './run.ts';
import { allocate, assertConsoleLoads, stop } from './serving.ts';

function imitateMac(t: TestContext) {
  const home = mkdtempSync(join(tmpdir(), 'ippool-mac-'));
  symlinkSync(process.execPath, join(home, 'node'));
  for (const name of ['sh', 'npm', 'perl']) {
    symlinkSync(execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim(), join(home, name));
  }

  const runs: Run[] = [];
  t.after(async () => {
    await Promise.all(runs.map((run) => run.end('SIGKILL')));
    rmSync(home, { recursive: true });
  });

  const env = {
    HOME: home,
    PATH: home,
    // npm start builds a changed checkout. On a real Mac, npm has installed esbuild's binary for macOS.
    ESBUILD_BINARY_PATH: join(SOURCE, `node_modules/@esbuild/linux-${process.arch}/bin/esbuild`),
    NODE_OPTIONS: `--import=${new URL('imitate-macos.mjs', import.meta.url).href}`,
  };
  const spawn = (program: string, ...args: string[]) => {
    const run = spawnRun(program, args, { cwd: SOURCE, env });
    runs.push(run);
    return run;
  };
  return { data: join(home, 'data'), spawn, ippool: (...args: string[]) => spawn('node', 'dist/main.js', ...args) };
}

async function outputOf(run: Run): Promise<string> {
  await run.exited;
  return run.stdout() + run.stderr();
}

describe('an imitated Mac', () => {
  if (!IS_FULL_SIZE) return;

  it('npm start serves on macOS, and locks its folder until it is killed', async (t) => {
    const { data, spawn, ippool } = imitateMac(t);
    const server = spawn('npm', 'start', '--no-update-notifier', '--', '--port', '0', '--data', data);
    assert.deepEqual(await allocate(server), { status: 201, ip: '172.16.0.2' });
    await assertConsoleLoads(server);

    const url = await server.printed(/"url":"([^"]+)"/);
    assert.match(await outputOf(ippool('list', '--server', url)), /172.16.0.2/);
    assert.match(await outputOf(ippool('doctor', '--data', data, '--server', url)), /Service.*, version /);
    await ippool('serve', '--port', '0', '--data', data).printed(/is in use by another ippool/);

    await server.end('SIGKILL');
    assert.match(await outputOf(ippool('list', '--db', data)), /172.16.0.2/);
  });

  it('the library opens a folder on macOS, and commands with --db wait for each other', async (t) => {
    const { data, spawn, ippool } = imitateMac(t);
    const script = `import { open } from 'ippool';
      const pool = await open({ data: process.argv[1], network: '10.5.0.0/24' });
      console.log((await pool.ip.allocate({ vm_id: 'fir' })).ip);
      await pool.close();`;
    assert.equal(await outputOf(spawn('node', '--input-type=module', '--eval', script, data)), '10.5.0.2\n');

    const both = ['oak', 'ash'].map((vm) => outputOf(ippool('allocate', '--vm', vm, '--quiet', '--db', data)));
    assert.deepEqual((await Promise.all(both)).sort(), ['10.5.0.3\n', '10.5.0.4\n']);
  });

  it('a server with PostgreSQL allocates on macOS', { skip: missingPostgres() }, async (t) => {
    const postgres = await Postgres.start();
    t.after(() => postgres.stop());
    const server = imitateMac(t).ippool('serve', '--port', '0', '--postgres', postgres.url);
    assert.equal((await allocate(server)).status, 201);
    await stop(server);
  });

  it('what needs Linux says so on macOS, without a stack', async (t) => {
    const { data, ippool } = imitateMac(t);
    const missing = join(data, 'agent.json');
    for (const words of [
      ['agent', '--config', missing],
      ['sweep', '--config', missing],
      ['force'],
      ['serve', '--data', data, '--port', '0', '--dnsmasq', `${data}-dnsmasq`],
    ]) {
      const run = ippool(...words);
      assert.match(await outputOf(run), /^.* needs Linux: .*\n$/);
      assert.equal((await run.exited).code, 2);
    }
  });
});
