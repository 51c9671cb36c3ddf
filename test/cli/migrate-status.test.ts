import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { FORMAT_VERSION } from '../../src/core/store/journal/codec/format.ts';
import { ippool } from './in-process.ts';

describe('ippool migrate status', () => {
  const status = async (folder: string) => {
    const { code, stdout } = await ippool(['migrate', 'status', folder, '--json']);
    return code === 0 ? (JSON.parse(stdout) as { version: number; newest: number }) : code;
  };

  it('migrate status shows the format version of data folders from every release', async () => {
    for (let version = 1; version <= FORMAT_VERSION; version++) {
      const folder = fileURLToPath(new URL(`../core/store/journal/fixture-v${version}`, import.meta.url));
      assert.deepEqual(await status(folder), { folder, version, newest: FORMAT_VERSION });
    }
  });

  it("migrate status says if a data folder's format is newer than this release supports, and refuses a folder without a journal", async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-status-'));
    t.after(() => rmSync(folder, { recursive: true }));
    assert.equal(await status(folder), 78);
    writeFileSync(join(folder, 'journal-0.jsonl'), '{"v":99,"journal":"ippool","base":0}\n');
    assert.deepEqual(await status(folder), { folder, version: 99, newest: FORMAT_VERSION });
    assert.match((await ippool(['migrate', 'status', folder])).stdout, /newer/);
    writeFileSync(join(folder, 'journal-0.jsonl'), 'text');
    assert.equal(await status(folder), 65);
  });
});
