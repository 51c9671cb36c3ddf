import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { Client } from '../../src/client/client.ts';
import { runCli } from '../support/cli.ts';
import { fillForRenumbering, untilRenumbering } from '../support/renumbering.ts';
import { startServer } from '../support/server.ts';

const VMS = 2000;

it('a renumbering in progress continues after the server is killed, and is included in a backup', async (t) => {
  const cwd = mkdtempSync(join(tmpdir(), 'ippool-renumber-'));
  const serve = () => startServer({ args: ['--data', join(cwd, 'data'), '--network', '10.1.0.0/16'] });
  let server = await serve();
  t.after(async () => {
    await server.kill('SIGKILL');
    rmSync(cwd, { recursive: true });
  });
  const client = () => new Client({ server: server.url });
  const cli = async (words: string, where = ['--server', server.url]) => {
    const { code, stdout, stderr } = await runCli([...words.split(' '), ...where], { cwd });
    assert.equal(code, 0, stderr);
    return stdout;
  };
  await fillForRenumbering(client(), VMS);
  assert.match(await cli('renumber start default --to new'), /10\.1\.0\.0\/16 into 10\.2\.0\.0\/16: running/);
  const { both } = await untilRenumbering(client(), ({ waiting }) => waiting < VMS);
  await server.kill('SIGKILL');
  t.diagnostic(`killed after ${both} of ${VMS} VMs`);
  server = await serve();
  await untilRenumbering(client(), (progress) => progress.both === VMS);
  assert.match(await cli('renumber confirm default --vm-id vm-0,vm-1'), /Moved: +2\n/);
  await cli('backup copy.gz');
  await cli('restore copy.gz', ['--db', 'restored']);
  assert.match(await cli('renumber list', ['--db', 'restored']), / running +0 +1998 +0 +2\b/);
});
