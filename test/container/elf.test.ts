import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';

// JavaScript without declarations: the image is laid out before TypeScript is installed.
const { blankAddonNames, loadedParts } = (await import(
  new URL('../../scripts/container/elf.mjs', import.meta.url).href
)) as {
  blankAddonNames: (elf: Buffer, libraries: readonly Buffer[]) => void;
  loadedParts: (elf: Buffer) => Buffer;
};

describe('loadedParts', () => {
  it('leaves a Node that is smaller and works', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-elf-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const node = join(folder, 'node');
    const before = readFileSync(process.execPath);
    const blanked = Buffer.from(before);
    blankAddonNames(blanked, librariesOfNode());
    const after = loadedParts(blanked);
    assert.ok(after.length < before.length - 1e6, `${before.length} → ${after.length}`);
    const names = ['\0napi_create_object\0', '\0_ZN4node5StartEiPPc\0', '\0_Znwm\0']; // the last is `new` of the C++ library
    assert.deepEqual(
      [loadedParts(before), after].map((elf) => names.map((name) => elf.includes(name))),
      [
        [true, true, true],
        [false, false, true],
      ],
    );
    writeFileSync(node, after, { mode: 0o755 });
    // Exceptions of C++, WebAssembly, time zones, and TLS are in different parts.
    const script = `
      try { new Intl.DateTimeFormat('en', { timeZone: 'None/Such' }); } catch (error) { console.log(error.name); }
      console.log(new Date(0).toLocaleString('de', { timeZone: 'Asia/Tokyo' }), WebAssembly.validate(new Uint8Array()));
      console.log(require('node:crypto').createHash('sha256').update('').digest('hex').slice(0, 8));`;
    const run = (program: string) => execFileSync(program, ['-e', script], { encoding: 'utf8' });
    assert.equal(run(node), run(process.execPath));
    assert.deepEqual(loadedParts(after), after, 'nothing is left to remove');
  });

  it('leaves a small program with large alignment no longer than it was', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-elf-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const before = readFileSync('/usr/bin/env');
    // As in the node of Debian 13: the second part needs an even page, and has an odd one.
    const second = Number(before.readBigUInt64LE(32)) + 56 * 3;
    before.writeBigUInt64LE(0x2000n, second + 48);
    const after = loadedParts(before);
    assert.ok(after.length <= before.length);
    writeFileSync(join(folder, 'env'), after, { mode: 0o755 });
    assert.equal(execFileSync(join(folder, 'env'), ['echo', 'works'], { encoding: 'utf8' }), 'works\n');
  });
});

function librariesOfNode(): Buffer[] {
  const { sharedObjects } = process.report.getReport() as unknown as { sharedObjects: string[] };
  return sharedObjects.filter((path) => path.startsWith('/')).map((path) => readFileSync(path));
}
