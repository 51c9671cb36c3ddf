import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { runCli } from '../support/cli.ts';
import { startServer } from '../support/server.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-offline-'));
after(() => rmSync(dir, { recursive: true }));

describe('ippool --db beside other processes', () => {
  it('a CLI command that opens a data folder directly with --db refuses with exit code 75 if a server is using the folder', async (t) => {
    const db = join(dir, 'held');
    const server = await startServer({ args: ['--data', db, '--network', '10.1.0.0/30', '--gateway', '10.1.0.1'] });
    t.after(() => server.kill('SIGKILL'));
    const { code, stdout, stderr } = await runCli(['list', '--db', db]);
    assert.deepEqual([code, stdout], [75, '']);
    assert.match(stderr, /^ippool: [^\n]+\n$/);
    assert.ok(stderr.includes(db) && stderr.includes(String(server.pid)), stderr);
    // Its only address has a lease that ends while the second command waits.
    const to = ['--server', server.url, '-q'];
    const leased = await runCli(['allocate', '--vm', 'first', '--ttl', '2', ...to]);
    const waited = await runCli(['allocate', '--vm', 'second', '--wait', '25', ...to]);
    assert.deepEqual([leased.stdout, waited.stdout, waited.stderr], ['10.1.0.2\n', '10.1.0.2\n', '']);
  });

  it('ten concurrent allocate commands that open the same data folder with --db all succeed, with different addresses', async () => {
    const db = join(dir, 'ten');
    assert.equal(
      (await runCli(['network', 'add', '10.1.0.0/24', '--name', 'default', '-g', 'first', '--db', db])).code,
      0,
    );
    const all = Array.from({ length: 10 }, () => runCli(['allocate', '--db', db, '-q']));
    const finished = await Promise.all(all);
    for (const { code, stderr } of finished) assert.deepEqual([code, stderr], [0, '']);
    assert.equal(new Set(finished.map(({ stdout }) => stdout)).size, 10);
  });
});
