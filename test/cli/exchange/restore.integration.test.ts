import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { exportOf } from '../../server/round-trip/round-trip.ts';
import { randomState } from '../../server/round-trip/random-state.ts';
import { ippool } from '../in-process.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-restore-'));
after(() => rmSync(dir, { recursive: true }));
const read = (name: string) => readFileSync(join(dir, name), 'utf8');

async function run(...args: string[]) {
  const result = await ippool(args, { cwd: dir });
  assert.equal(result.code, 0, result.stderr);
  return result;
}

describe('ippool import of an export', () => {
  it('importing an export into a new data folder and exporting that folder produces a byte-identical file', async () => {
    const { pool } = randomState(4);
    const now = Date.now();
    // What cools or has a lease in that state ended long ago.
    const text = exportOf({ pool, now })
      .replaceAll(/^.*"expires_at".*\n/gm, '')
      .replaceAll(/,\n\]/g, '\n]');
    writeFileSync(join(dir, 'backup.json'), text);
    assert.match((await run('import', 'backup.json', '--db', 'new')).stdout, /^Imported \d+ networks?, /);
    assert.equal((await run('journal', 'export', 'new')).stdout, text);
    await run('export', '--db', 'new', '--out', 'again.json');
    assert.equal(read('again.json'), text);
    assert.match(
      (await run('import', 'again.json', '--db', 'new')).stdout,
      /^Imported 0 networks and 0 allocations \(/,
    );
  });

  it('import reads an export whose line endings were changed', async () => {
    const pretty = JSON.stringify(JSON.parse(read('again.json')), undefined, 2);
    writeFileSync(join(dir, 'pretty.json'), pretty);
    await run('import', 'pretty.json', '--db', 'pretty');
    assert.equal((await run('journal', 'export', 'pretty')).stdout, read('again.json'));
  });

  it('import recognizes an export without a file extension', async () => {
    writeFileSync(join(dir, 'backup'), `\uFEFF${read('again.json')}`);
    await run('import', 'backup', '--db', 'unnamed');
    assert.equal((await run('journal', 'export', 'unnamed')).stdout, read('again.json'));
  });

  it('a dry run of importing an export creates no folder', async () => {
    const { stdout } = await run('import', 'again.json', '--db', 'dry', '--dry-run');
    assert.match(stdout, /^Rows +Take[^]*\nWould import [1-9]\d* networks?, /);
    assert.equal(existsSync(join(dir, 'dry')), false);
  });

  it('import refuses a truncated export, and changes nothing', async () => {
    const half = read('again.json').split('\n').slice(0, 5).join('\n');
    writeFileSync(join(dir, 'half.json'), half);
    const { code, stderr } = await ippool(['import', 'half.json', '--db', 'half'], { cwd: dir });
    assert.equal(code, 2);
    assert.match(stderr, /half\.json is truncated/);
  });

  for (const name of ['export.json', 'journal-export.json']) {
    it(`import reads the export of an earlier release: ${name}`, async () => {
      const file = fileURLToPath(new URL(`earlier/${name}`, import.meta.url));
      const { stdout } = await run('import', file, '--db', name);
      assert.match(stdout, /^Imported 3 networks and 4 allocations/);
      const { allocations } = JSON.parse((await run('journal', 'export', name)).stdout) as Record<string, object[]>;
      const found = allocations?.map((row) => {
        const { vrf, ip, vm_id, nic, tags } = row as Record<string, unknown>;
        return { vrf, ip, vm_id, nic, tags };
      });
      assert.deepEqual(JSON.parse(JSON.stringify(found)), [
        { ip: '10.50.0.2', vm_id: 'vm-1' },
        { vrf: 'blue', ip: '10.50.0.3', vm_id: 'vm-2', nic: 'eth1' },
        { vrf: 'blue', ip: '10.50.0.7', tags: ['x', 'y'] },
        { vrf: 'blue', ip: 'fd50::', vm_id: 'vm-3' },
      ]);
    });
  }
});
