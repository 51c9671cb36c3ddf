import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { PoolError } from '../../../../src/base/errors.ts';
import type { BackupCommit } from '../../../../src/core/store/backup/format.ts';
import { readBackup } from '../../../../src/core/store/backup/read.ts';
import type { DomainEvent } from '../../../../src/core/store/reducers.ts';
import { seal } from '../../../../src/core/store/journal/codec/format.ts';
import { sized } from '../../../support/size.ts';
import { FIXTURE } from './fixture.ts';

const dir = mkdtempSync(join(tmpdir(), 'ippool-backup-'));
after(() => rmSync(dir, { recursive: true }));

const compressed = readFileSync(FIXTURE);
const text = gunzipSync(compressed);

/** Everything that a reader gets from a file with these bytes, or the error. */
async function read(bytes: Uint8Array): Promise<string | PoolError> {
  const file = join(dir, 'backup.gz');
  writeFileSync(file, bytes);
  const parts: (DomainEvent | BackupCommit)[] = [];
  try {
    const facts = await readBackup(file, {
      state: (events) => void parts.push(...events),
      history: (commits) => void parts.push(...commits),
    });
    return JSON.stringify([facts, parts]);
  } catch (error) {
    assert.ok(error instanceof PoolError, String(error));
    assert.ok(error.message.startsWith(file), error.message);
    return error;
  }
}

const codeOf = (result: string | PoolError) => (typeof result === 'string' ? 'sound' : result.code);
const messageOf = (result: string | PoolError) =>
  typeof result === 'string' ? assert.fail('it was read') : result.message;

/** A copy of the text with other lines, each with the right checksum. */
function resealed(change: (lines: string[]) => string[]): Buffer {
  const lines = text.toString().trimEnd().split('\n');
  let chain = 0;
  const sealed = change(lines.map((line) => line.replace(/,"crc":"\w+"\}$/, ''))).map((open) => {
    const { line, crc } = seal(open, chain);
    chain = crc;
    return line;
  });
  return Buffer.from(sealed.join(''));
}

describe('a damaged backup', () => {
  it('a truncated backup is refused wherever it was cut off, compressed or not', async () => {
    assert.equal(await read(text), await read(compressed));
    for (const whole of [compressed, text]) {
      for (let length = 0; length < whole.length; length += sized(5, 1) * (whole === text ? 97 : 7)) {
        const result = await read(whole.subarray(0, length));
        assert.match(codeOf(result), /^data_(?:corrupt|mismatch)$/, `${length} of ${whole.length} bytes`);
      }
    }
  });

  it('a backup with a changed byte is refused, unless the byte is in an unused field of the gzip header', async () => {
    const sound = await read(compressed);
    for (const whole of [compressed, text]) {
      for (let at = 0; at < whole.length; at += sized(5, 1) * (whole === text ? 89 : 5)) {
        const bytes = Buffer.from(whole);
        bytes[at] = (bytes[at] ?? 0) ^ 0x41;
        const result = await read(bytes);
        if (result !== sound) assert.match(codeOf(result), /^data_(?:corrupt|mismatch)$/, `byte ${at}`);
        else assert.ok(whole === compressed && at < 10, `byte ${at} of the head of gzip`);
      }
    }
  });

  it('a damaged backup is refused with its name, the place of the damage, and the remedy', async () => {
    const lines = text.toString().split('\n');
    const without = (n: number) => Buffer.from(lines.filter((_, index) => index !== n).join('\n'));
    assert.match(messageOf(await read(without(1))), /backup\.gz is damaged at line 2: .* checksum\. .*earlier backup$/);
    assert.match(messageOf(await read(without(3))), /line 3: the file is truncated/);
    assert.match(messageOf(await read(resealed((all) => all.toSpliced(1, 1)))), /line 3: lines before it are missing/);
    assert.match(
      messageOf(await read(resealed((all) => [...all, '{"state":[]']))),
      /line 5: there is data after the end/,
    );
    const failed = resealed((all) => [...all.slice(0, 2), '{"failed":"the disk failed"']);
    assert.match(messageOf(await read(failed)), /incomplete, because the backup failed: the disk failed\./);
  });

  it('reading a backup fails with a specific message if the file is empty, is not an ippool backup, or comes from a later release', async () => {
    assert.match(messageOf(await read(Buffer.from(''))), /it is empty/);
    assert.match(messageOf(await read(Buffer.from('{"format":"ippool","version":1,"networks":[\n'))), /ippool import/);
    assert.match(messageOf(await read(gzipSync('PGDMP'))), /it was not written by ippool backup/);
    for (const later of ['"v":2', '"events":99']) {
      const [name = ''] = later.split(':');
      const bytes = resealed(([head = '', ...rest]) => [head.replace(new RegExp(`${name}:\\d+`), later), ...rest]);
      const result = await read(bytes);
      assert.equal(codeOf(result), 'data_mismatch');
      assert.match(messageOf(result), /a later one$/);
    }
  });
});

describe('a backup that cannot be read', () => {
  it('a folder that is given as a backup is refused, and is not left open', async () => {
    await assert.rejects(readBackup(dir, { state: () => undefined, history: () => undefined }), PoolError);

    // Node.js ends the process when it garbage-collects a file that is still open.
    const { dev, ino } = statSync(dir);
    const open = readdirSync('/dev/fd').map((fd) => statSync(`/dev/fd/${fd}`, { throwIfNoEntry: false }));
    assert.ok(!open.some((file) => file?.dev === dev && file.ino === ino));
  });
});
