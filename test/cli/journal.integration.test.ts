import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, stat, unlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { eventually } from '../support/until.ts';
import { ippool, startService } from './in-process.ts';

interface Exported {
  readonly networks: readonly { id: string; cidr: string }[];
  readonly allocations: readonly { id: string; ip: string; vm_id: string; hostname?: string }[];
}

describe('ippool journal', () => {
  let root: string;
  let sound: ReadonlyMap<string, Buffer>;
  let dir: string;

  /** Two generations: 40 VMs, then 20 of them released, in a journal that is compacted every few kilobytes. */
  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'ippool-offline-'));
    const served = join(root, 'served');
    const server = await startService({ data: served, 'compact-bytes': '3000' });
    const call = async (method: string, path: string, body?: object) => {
      const response = await fetch(`${server.url}/api/v1/ip/${path}`, {
        method,
        ...(body ? { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } } : {}),
      });
      // A snapshot is written in the background. A slow one would delay the next compaction, or be aborted by the stop.
      await eventually(async () => {
        const names = await readdir(served);
        const seq = Math.max(...names.filter((name) => name.startsWith('journal-')).map(seqOf));
        assert.ok(seq === 0 || names.includes(`snapshot-${seq}.json`), String(names));
      });
      return response;
    };
    for (let i = 0; i < 40; i++) assert.equal((await call('POST', 'allocate', { vm_id: `vm-${i}` })).status, 201);
    for (let i = 0; i < 40; i += 2) assert.equal((await call('DELETE', `release/vm-${i}`)).status, 200);
    await server.stop();
    sound = await contentsOf(served);
    assert.ok(
      [...sound.keys()].filter((name) => name.startsWith('snapshot-')).length === 2,
      'two generations are kept',
    );
  });

  beforeEach(async () => {
    dir = await mkdtemp(join(root, 'data-'));
    for (const [name, bytes] of sound) await writeFile(join(dir, name), bytes);
  });

  after(() => rm(root, { recursive: true }));

  const newest = (kind: 'journal' | 'snapshot') =>
    [...sound.keys()]
      .filter((name) => name.startsWith(kind))
      .sort((a, b) => seqOf(a) - seqOf(b))
      .at(-1) ?? '';

  async function exported(): Promise<Exported> {
    const { code, stdout, stderr } = await ippool(['journal', 'export', dir]);
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout) as Exported;
  }

  async function damage(name: string, change: (bytes: Buffer) => void): Promise<void> {
    const bytes = Buffer.from(sound.get(name) ?? '');
    change(bytes);
    await writeFile(join(dir, name), bytes);
  }

  it('journal verify reports no damage in an intact data folder, and changes no file', async () => {
    const { code, stdout } = await ippool(['journal', 'verify', dir]);
    assert.equal(code, 0, stdout);
    assert.match(stdout, /sound; \d+ files, \d+ records, 20 allocations/);
    assert.deepEqual(await contentsOf(dir), sound);
  });

  it('journal export prints the networks and allocations that are stored in a data folder', async () => {
    const { networks, allocations } = await exported();
    assert.deepEqual(
      networks.map(({ id, cidr }) => [id, cidr]),
      [['default', '172.16.0.0/24']],
    );
    assert.deepEqual(
      allocations.map(({ vm_id }) => vm_id),
      Array.from({ length: 20 }, (_, i) => `vm-${2 * i + 1}`),
    );
    assert.equal(allocations[0]?.ip, '172.16.0.3');
    assert.match(allocations[0].id, /^ac100003-/);
  });

  it('journal verify exits with 65 for a damaged journal and snapshot, and names each file and byte offset', async () => {
    const journal = newest('journal');
    const lines = (sound.get(journal) ?? Buffer.alloc(0)).toString().split('\n');
    const second = (lines[0]?.length ?? 0) + 1;
    await damage(journal, (bytes) => (bytes[second + 30] = (bytes[second + 30] ?? 0) ^ 1));
    await damage(newest('snapshot'), (bytes) => (bytes[200] = (bytes[200] ?? 0) ^ 1));
    const { code, stdout } = await ippool(['journal', 'verify', dir]);
    assert.equal(code, 65);
    assert.match(stdout, new RegExp(`DAMAGE {2}${journal} at byte ${second} `));
    assert.match(stdout, new RegExp(`DAMAGE {2}${newest('snapshot')} at byte \\d+ {2}\\[crc\\]`));
  });

  it("journal verify succeeds with a note if the journal's last record is only partly written, and journal repair removes that record", async () => {
    await damage(newest('journal'), () => undefined);
    const torn = Buffer.concat([sound.get(newest('journal')) ?? Buffer.alloc(0), Buffer.from('{"seq":9')]);
    await writeFile(join(dir, newest('journal')), torn);
    const verified = await ippool(['journal', 'verify', dir]);
    assert.equal(verified.code, 0);
    assert.match(verified.stdout, /note .*\[torn\]/);
    const repaired = await ippool(['journal', 'repair', dir]);
    assert.equal(repaired.code, 0);
    assert.deepEqual(await readFile(join(dir, newest('journal'))), sound.get(newest('journal')));
    assert.equal((await readdir(dir)).filter((name) => name.includes('.torn-')).length, 1);
  });

  it('journal verify fails for damage in an older journal file only if that file is needed because the newest snapshot is also damaged', async () => {
    const files = [...sound.keys()].sort((a, b) => seqOf(a) - seqOf(b));
    const [older = ''] = files.filter((name) => name.startsWith('journal'));
    assert.notEqual(older, newest('journal'));
    for (const name of files.filter((name) => seqOf(name) === seqOf(older))) {
      await damage(name, (bytes) => (bytes[200] = (bytes[200] ?? 0) ^ 1));
    }
    const noted = await ippool(['journal', 'verify', dir]);
    assert.equal(noted.code, 0, noted.stdout);
    assert.match(noted.stdout, new RegExp(`^note .*${older} at byte `, 'm'));
    assert.doesNotMatch(noted.stdout, /DAMAGE/);
    await (await startService({ data: dir })).stop();

    await damage(newest('snapshot'), (bytes) => (bytes[200] = (bytes[200] ?? 0) ^ 1));
    const broken = await ippool(['journal', 'verify', dir]);
    assert.equal(broken.code, 65);
    assert.match(broken.stdout, new RegExp(`^DAMAGE .*${older} at byte `, 'm'));
  });

  const losses: readonly [string, () => Promise<void>][] = [
    ['damaged', () => damage(newest('snapshot'), (bytes) => (bytes[200] = 0))],
    ['missing', () => unlink(join(dir, newest('snapshot')))],
  ];
  for (const [how, breakIt] of losses) {
    it(`if the newest snapshot is ${how}, journal repair rebuilds it from the older files without losing an allocation`, async () => {
      const whole = await exported();
      await breakIt();
      const { code, stdout } = await ippool(['journal', 'repair', dir]);
      assert.equal(code, 0, stdout);
      assert.doesNotMatch(stdout, /LOST/);
      assert.deepEqual((await exported()).allocations, whole.allocations);
      assert.equal((await ippool(['journal', 'verify', dir])).code, 0);
    });
  }

  it('journal repair requires --accept-loss to drop an unreadable record, and preserves all readable records', async () => {
    const whole = await exported();
    const journal = newest('journal');
    const lines = (sound.get(journal) ?? Buffer.alloc(0)).toString().split('\n');
    const at = lines.findIndex((line) => line.includes('"ip_released"'));
    const lost = JSON.parse(lines[at] ?? '') as { event: { vm_id: string } };
    const begin = lines.slice(0, at).reduce((bytes, line) => bytes + line.length + 1, 0);
    await damage(journal, (bytes) => (bytes[begin + 30] = (bytes[begin + 30] ?? 0) ^ 1));
    const broken = await contentsOf(dir);

    const refused = await ippool(['journal', 'repair', dir]);
    assert.equal(refused.code, 65);
    assert.deepEqual(await contentsOf(dir), broken, 'nothing was changed');

    const accepted = await ippool(['journal', 'repair', '--accept-loss', dir]);
    assert.equal(accepted.code, 0, accepted.stderr);
    assert.match(accepted.stdout, new RegExp(`LOST {2}${journal} at byte ${begin}`));
    const after = (await exported()).allocations.map(({ vm_id }) => vm_id).sort();
    // The one release that cannot be read any more is forgotten: its VM holds the address again.
    assert.deepEqual(after, [...whole.allocations.map(({ vm_id }) => vm_id), lost.event.vm_id].sort());
    const again = await startService({ data: dir });
    await again.stop();
  });

  it('ippool journal refuses a folder that a server is using, and a path that is not a data folder', async () => {
    const server = await startService({ data: dir });
    for (const verb of ['verify', 'repair', 'set-time', 'export']) {
      const { code, stderr } = await ippool(['journal', verb, dir]);
      assert.equal(code, 75, verb);
      assert.match(stderr, /in use by another ippool \(process \d+\)/);
    }
    await server.stop();
    const empty = join(root, 'nowhere');
    for (const verb of ['verify', 'repair', 'set-time', 'export']) {
      assert.equal((await ippool(['journal', verb, empty])).code, 78, verb);
    }
    await assert.rejects(stat(empty), 'nothing was created');
    assert.equal((await ippool(['journal', 'verify'])).code, 2);
  });
});

function seqOf(name: string): number {
  return Number(/\d+/.exec(name)?.[0]);
}

async function contentsOf(dir: string): Promise<Map<string, Buffer>> {
  const names = (await readdir(dir)).filter((name) => name !== 'LOCK').sort();
  return new Map(await Promise.all(names.map(async (name) => [name, await readFile(join(dir, name))] as const)));
}
