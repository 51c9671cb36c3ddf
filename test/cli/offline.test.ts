import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { ippool, startService } from './in-process.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-offline-'));
after(() => rmSync(dir, { recursive: true }));

describe('ippool --db', () => {
  it("allocate --db writes to a stopped server's data folder, and the server lists the allocation after it restarts", async (t) => {
    const db = join(dir, 'shared');
    const first = await startService({ data: db });
    await first.stop();
    const { code, stdout, stderr } = await ippool(['allocate', '--db', db, '--vm', 'vm-1', '-q']);
    assert.deepEqual([code, stdout, stderr], [0, '172.16.0.2\n', '']);
    const second = await startService({ data: db });
    t.after(() => second.stop());
    const listed = await ippool(['list', '--vm', 'vm-1', '--json', '--server', second.url]);
    assert.equal((JSON.parse(listed.stdout) as { ip: string }[])[0]?.ip, '172.16.0.2');
  });

  const empty: readonly [line: string, says: string][] = [
    ['list', 'No allocations found.\n'],
    ['stats', 'No networks found.\n'],
    ['network list', 'No networks found.\n'],
    ['list -o json', '[]\n'],
  ];
  for (const [line, says] of empty) {
    it(`"ippool ${line} --db" prints an empty result for a missing or empty data folder, and creates nothing`, async () => {
      const folder = join(dir, 'empty');
      mkdirSync(folder, { recursive: true });
      for (const db of [join(dir, 'new'), folder]) {
        const { code, stdout, stderr } = await ippool([...line.split(' '), '--db', db]);
        assert.deepEqual([code, stdout, stderr], [0, says, '']);
      }
      assert.equal(existsSync(join(dir, 'new')), false);
      assert.deepEqual(readdirSync(folder), []);
    });
  }

  it('a command with --db refuses to change a folder that does not exist', async () => {
    const db = join(dir, 'misspelled');
    const { code, stdout, stderr } = await ippool(['allocate', '--db', db]);
    assert.deepEqual([code, stdout], [78, '']);
    assert.match(stderr, /^ippool: [^\n]+misspelled[^\n]+\n$/);
    assert.equal(existsSync(db), false);
  });

  it('adding the first network with --db creates the data folder', async () => {
    const db = join(dir, 'made');
    assert.equal((await ippool(['network', 'add', 'fd00:1::/64', '--name', 'v6', '--db', db])).code, 0);
    const { stdout } = await ippool(['--db', db, 'allocate', '-n', 'v6', '--vm', 'vm-1', '--quiet']);
    assert.equal(stdout, 'fd00:1::2\n');
  });
});
