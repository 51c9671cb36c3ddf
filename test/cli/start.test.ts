import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, it } from 'node:test';
import { runCli } from '../support/cli.ts';
import { loadedBy } from '../support/loaded.ts';
import { MAIN } from '../support/server.ts';
import { served } from './served.ts';

// What only the real binary shows. The other tests of this tier run their commands in process.

const { dir, server } = served();

describe('the ippool binary', () => {
  it('the ippool binary reads its environment and standard input, and prints to standard output', async () => {
    const options = { env: { IPPOOL_SERVER: server.url }, stdin: 'vm_id,ip\nvm-1,10.50.0.7\n' };
    const finished = await runCli(['allocate', '--from', '-', '-q'], options);
    assert.deepEqual(finished, { code: 0, stdout: '10.50.0.7\n', stderr: '' });
  });

  it("the ippool binary prints an error on standard error, and exits with that error's code", async () => {
    const stderr = 'ippool: Unknown command alocate. Did you mean allocate?\n';
    assert.deepEqual(await runCli(['alocate']), { code: 2, stdout: '', stderr });
  });

  it('ippool exits with 0 when the reader of its output has gone, as in `ippool man | head`', async () => {
    const child = spawn(process.execPath, [MAIN, 'man'], { stdio: ['ignore', 'pipe', 'inherit'] });
    child.stdout.destroy();
    assert.deepEqual(await once(child, 'exit'), [0, null]);
  });

  it('"ippool --version" loads the source module of only the version command', async () => {
    for (const flag of ['--version', '-v']) {
      const { sources } = await loadedBy(async (env) => {
        assert.match((await runCli([flag], { env })).stdout, /^ippool, \d/);
      });
      assert.deepEqual(
        sources.filter((path) => path.startsWith('cli/commands')),
        ['cli/commands/version.ts'],
      );
    }
  });

  it('a CLI command that calls the service loads only its own module, the parsers of arguments and settings, and node:http', async () => {
    const { sources, packages, builtins } = await loadedBy(async (env) => {
      const { code, stderr } = await runCli(['allocate', '-q', '--vm', 'vm-2', '--server', server.url], {
        env,
        cwd: dir,
      });
      assert.deepEqual([code, stderr], [0, '']);
    });
    assert.deepEqual(
      sources.filter((path) => path.startsWith('cli/commands')),
      ['cli/commands/allocate.ts'],
    );
    assert.deepEqual(packages, ['@exodus/bytes', 'jsonc-parser', 'mri', 'sade']);
    assert.deepEqual(
      builtins.filter((name) => /^node:(?:http|crypto|tls|zlib|readline)$|undici/.test(name)),
      ['node:http'],
    );
  });
});
