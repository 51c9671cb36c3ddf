import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { call } from '../compatibility/data/scenario.ts';
import { runCli } from '../support/cli.ts';
import { type Server, startServer } from '../support/server.ts';

const allocate = ({ url }: Server, vm_id: string) => call(url, 'POST', '/ip/allocate', { vm_id });

it('a server whose data folder was deleted stops accepting changes, but still provides a backup that restores its state', async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'ippool-deleted-'));
  const data = join(root, 'd');
  const file = join(root, 'rescue.gz');
  let server = await startServer({ args: ['--data', data], skipReplay: 'the test deletes the folder' });
  t.after(() => server.stop().finally(() => rmSync(root, { recursive: true })));
  const { ip } = (await allocate(server, 'a')).body;

  rmSync(data, { recursive: true });
  const backup = await runCli(['backup', file, '--server', server.url]);
  assert.equal(backup.code, 0, backup.stderr);
  assert.match(backup.stderr, /no history/);
  const refused = await allocate(server, 'b');
  assert.deepEqual([refused.status, refused.body.code], [503, 'store_unavailable']);
  assert.equal((await fetch(`${server.url}/readyz`)).status, 503);
  assert.equal((await fetch(`${server.url}/livez`)).status, 200);
  assert.equal((await allocate(server, 'a')).body.ip, ip, 'a VM that has an address still starts');
  const status = await runCli(['status', '--server', server.url]);
  assert.match(status.stdout, /not ready .*ippool backup/);
  assert.doesNotMatch(status.stdout, /Nothing needs attention/);
  assert.equal((await server.stop()).code, 0);

  // The path has one letter, like its parent ".", so a walk up to the parent cannot stop by comparing their lengths.
  const restore = await runCli(['restore', file, '--db', 'd', '--replace'], { cwd: root });
  assert.equal(restore.code, 0, restore.stderr);
  server = await startServer({ args: ['--data', data] });
  assert.equal((await allocate(server, 'c')).body.code, 'agents_pending');
  assert.equal((await runCli(['resume', '--server', server.url])).code, 0);
  assert.match(String((await allocate(server, 'c')).body.ip), /^172\.16\.0\.\d{2,3}$/, 'the search skips ahead');
  assert.equal((await allocate(server, 'a')).body.ip, ip);
});
