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
  for (const name of ['fixture-v0/setup.json', 'fixture-v1/setup.json']) {
    it(`reading and rewriting an older setup.json keeps every field: ${name}`, () => {
      const path = fileURLToPath(new URL(name, import.meta.url));
      const stored = JSON.parse(readFileSync(path, 'utf8'));
      assert.equal(stored.segments.length, 3);
      assert.deepEqual(JSON.parse(recordText(readRecord(path))), { version: 1, has_service: false, ...stored });
    });
  }

  it('reading the version 2 setup.json of a server with one network keeps every field', () => {
    const path = fileURLToPath(new URL('fixture-v2/setup.json', import.meta.url));
    assert.deepEqual(JSON.parse(recordText(readRecord(path))), JSON.parse(readFileSync(path, 'utf8')));
  });

  it('setup keeps every field when it rewrites a setup.json of format version 3, which it uses only if keep_dhcp or vlan is set', () => {
    const path = fileURLToPath(new URL('fixture-v3/setup.json', import.meta.url));
    const record = readRecord(path);
    assert.deepEqual(JSON.parse(recordText(record)), JSON.parse(readFileSync(path, 'utf8')));
    const versions = record.segments.map((each) => JSON.parse(recordText({ ...record, segments: [each] })).version);
    assert.deepEqual(versions, [1, 3, 3]);
  });

  it('setup keeps every field when it rewrites a setup.json of format version 4, which it uses only if dedicated_domain is set', () => {
    const path = fileURLToPath(new URL('fixture-v4/setup.json', import.meta.url));
    const record = readRecord(path);
    assert.deepEqual(JSON.parse(recordText(record)), JSON.parse(readFileSync(path, 'utf8')));
    const versions = record.segments.map((each) => JSON.parse(recordText({ ...record, segments: [each] })).version);
    assert.deepEqual(versions, [4, 1, 4]);
  });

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
