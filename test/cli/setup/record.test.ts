// Setup wrote the fixtures on a host with a new network, an adopted one, and a bridge. Never rewrite them.
// fixture-v0 is from release 568267cc, which wrote no version.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { readRecord, recordText } from '../../../src/cli/setup/record.ts';

describe('setup.json', () => {
  for (const version of [0, 1, 2, 3, 4]) {
    it(`setup keeps every field when it rewrites a setup.json of version ${version} in the current version`, () => {
      const path = fileURLToPath(new URL(`fixture-v${version}/setup.json`, import.meta.url));
      const stored = JSON.parse(readFileSync(path, 'utf8'));
      assert.deepEqual(JSON.parse(recordText(readRecord(path))), { has_service: false, ...stored, version: 4 });
    });
  }

  it('setup refuses its state file setup.json if the file is damaged or has a newer format version than this release supports', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-record-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const read = (text: string) => () => {
      writeFileSync(join(folder, 'setup.json'), text);
      readRecord(join(folder, 'setup.json'));
    };
    for (const text of [
      '',
      'null',
      '{"segments":[',
      '{"segments":[null]}',
      '{"version":2,"segments":[],"server":{}}',
      '{"version":"1","segments":[]}',
    ]) {
      assert.throws(read(text), { code: 'precondition_failed' });
    }
    assert.throws(read('{"version":5}'), { code: 'data_mismatch' });
  });
});
