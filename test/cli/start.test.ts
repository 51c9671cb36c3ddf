import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { runCli } from '../support/cli.ts';
import { MAIN } from '../support/server.ts';
import { served } from './served.ts';

// What only the real binary shows. The other tests of this tier run their commands in process.

const { dir, server } = served();

/** The URLs of all scripts that a command loads, taken from the coverage report of V8. */
async function scriptsOf(...args: string[]): Promise<string> {
  const folder = mkdtempSync(join(dir, 'coverage-'));
  const { code, stderr } = await runCli(args, { env: { NODE_V8_COVERAGE: folder }, cwd: dir });
  assert.deepEqual([code, stderr], [0, '']);
  const [report = ''] = readdirSync(folder);
  const { result } = JSON.parse(readFileSync(join(folder, report), 'utf8')) as { result: { url: string }[] };
  return result.map(({ url }) => url).join('\n');
}

describe('the ippool binary', () => {
  it('reads its environment and standard input, and prints to standard output', async () => {
    const options = { env: { IPPOOL_SERVER: server.url }, stdin: 'vm_id,ip\nvm-1,10.50.0.7\n' };
    const finished = await runCli(['allocate', '--from', '-', '-q'], options);
    assert.deepEqual(finished, { code: 0, stdout: '10.50.0.7\n', stderr: '' });
  });

  it('exits with the code of an error, which it prints on standard error', async () => {
    const stderr = 'ippool: Unknown command alocate. Did you mean allocate?\n';
    assert.deepEqual(await runCli(['alocate']), { code: 2, stdout: '', stderr });
  });

  it('exits with 0 when the reader of its output has gone, as in `ippool man | head`', async () => {
    const child = spawn(process.execPath, [MAIN, 'man'], { stdio: ['ignore', 'pipe', 'inherit'] });
    child.stdout.destroy();
    assert.deepEqual(await once(child, 'exit'), [0, null]);
  });

  it('loads neither the server nor typebox to call a service', async () => {
    const scripts = await scriptsOf('allocate', '--vm', 'vm-2', '--server', server.url);
    assert.match(scripts, /\/node_modules\/sade\//);
    assert.doesNotMatch(scripts, /\/node_modules\/(?:koa|pino|typebox)\//);
    assert.match(scripts, /^node:http$/m);
    // Node 24 loads some of these as soon as a module imports node:http.
    const list = "import 'node:http'; console.log(process.moduleLoadList.join('\\n'))";
    const bare = execFileSync(process.execPath, ['--input-type=module', '--eval', list], { encoding: 'utf8' }).split(
      '\n',
    );
    const avoidable = ['crypto', 'tls', 'zlib', 'readline'].filter((name) => !bare.includes(`NativeModule ${name}`));
    assert.doesNotMatch(scripts, new RegExp(`^node:(?:${avoidable.join('|')})$`, 'm'));
  });
});
