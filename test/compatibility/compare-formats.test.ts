import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { formatBreaks } from './compare-formats.ts';
import type { Formats } from './surface/formats.ts';

const RELEASED = {
  rows: { first: { journal: 1, log: 1 }, second: { journal: 2, log: 3 } },
  events: { added: { ip: 'first', meta: { mtu: 'second' } } },
  files: { 'login.json': { version: 2, fields: ['server'] } },
} satisfies Formats;

const withRow = (journal: number, log: number) => ({ rows: { ...RELEASED.rows, next: { journal, log } } });
const withField = (format: string) => ({ events: { added: { ip: 'first', meta: { mtu: 'second', vlan: format } } } });
const withFile = (version: number, ...fields: string[]) => ({ files: { 'login.json': { version, fields } } });

describe('a released format', () => {
  for (const [what, change] of Object.entries({
    'formats that are unchanged': {},
    'a new field in a new format version': { ...withRow(3, 4), ...withField('next') },
    'a new field in a file whose version is raised': withFile(3, 'server', 'token'),
  })) {
    it(`the compatibility check of stored formats allows ${what}`, () =>
      assert.deepEqual(formatBreaks(RELEASED, { ...RELEASED, ...change }), []));
  }

  for (const [what, change] of Object.entries({
    'adding a field to a released format': withField('second'),
    'adding an event type to a released format': { events: { ...RELEASED.events, removed: { ip: 'first' } } },
    'a new format that reuses a released journal version': { ...withRow(2, 4), ...withField('next') },
    'a new format that reuses a released cluster log version': { ...withRow(3, 3), ...withField('next') },
    'changing the version numbers of a released format': { rows: { ...RELEASED.rows, second: { journal: 2, log: 4 } } },
    'changing the format version that introduced a field': {
      events: { added: { ip: 'second', meta: { mtu: 'second' } } },
    },
    'adding a field to a file without raising its version': withFile(2, 'server', 'token'),
    'removing a field from a file without raising its version': withFile(2),
    'lowering the version of a file': withFile(1, 'server'),
  })) {
    it(`the compatibility check of stored formats forbids ${what}`, () =>
      assert.equal(formatBreaks(RELEASED, { ...RELEASED, ...change }).length, 1));
  }
});
