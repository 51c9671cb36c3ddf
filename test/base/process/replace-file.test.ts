import assert from 'node:assert/strict';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { replaceFile, replaceFileSync } from '../../../src/base/process/replace-file.ts';

function setUp(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'replace-'));
  t.after(() => rmSync(folder, { recursive: true }));
  return { folder, path: join(folder, 'file') };
}

for (const replace of [replaceFile, replaceFileSync]) {
  describe(replace.name, () => {
    it('replacing a file sets its content and mode, even if a crash has left a readable temporary file', async (t) => {
      const { folder, path } = setUp(t);
      for (const each of [path, `${path}.tmp`]) writeFileSync(each, 'old content', { mode: 0o644 });
      await replace(path, 'new', { mode: 0o600 });
      assert.equal(readFileSync(path, 'utf8'), 'new');
      assert.equal(statSync(path).mode & 0o777, 0o600);
      assert.deepEqual(readdirSync(folder), ['file']);
    });

    it('atomically replacing a file does not follow a symlink that is at the path of the temporary file', async (t) => {
      const { folder, path } = setUp(t);
      const other = join(folder, 'other');
      writeFileSync(other, 'other');
      symlinkSync(other, `${path}.tmp`);
      await replace(path, 'new');
      assert.deepEqual([readFileSync(path, 'utf8'), readFileSync(other, 'utf8')], ['new', 'other']);
    });

    it("atomically replacing a file that several processes write does not remove another writer's temporary file", async (t) => {
      const { folder, path } = setUp(t);
      writeFileSync(`${path}.tmp`, '');
      await replace(path, 'new', { isShared: true });
      assert.deepEqual(readdirSync(folder).sort(), ['file', 'file.tmp']);
    });

    it('a failed file replacement is reported, and removes its temporary file', async (t) => {
      const { folder, path } = setUp(t);
      mkdirSync(path);
      await assert.rejects(async () => replace(path, 'new'), { code: 'EISDIR', syscall: 'rename' });
      assert.deepEqual(readdirSync(folder), ['file']);
    });
  });
}

describe('the options of replaceFileSync', () => {
  it('replaceFileSync with ignoresUmask gives the file exactly the requested mode, whatever the umask', (t) => {
    const { path } = setUp(t);
    const umask = process.umask(0o077);
    try {
      replaceFileSync(path, 'new', { mode: 0o755, ignoresUmask: true });
    } finally {
      process.umask(umask);
    }
    assert.equal(statSync(path).mode & 0o777, 0o755);
  });

  it('replaceFileSync with isHidden uses a temporary file whose name starts with a dot', (t) => {
    const { folder, path } = setUp(t);
    for (const name of ['.file.tmp', 'file.tmp']) writeFileSync(join(folder, name), 'left by a crash');
    replaceFileSync(path, 'new', { isHidden: true });
    assert.deepEqual(readdirSync(folder).sort(), ['file', 'file.tmp']);
  });
});
