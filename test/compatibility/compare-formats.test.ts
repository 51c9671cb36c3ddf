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
    'no change': {},
    'a field in a new format': { ...withRow(3, 4), ...withField('next') },
    'a field in a new version of a file': withFile(3, 'server', 'token'),
  }))
    it(`the compatibility check of stored formats allows ${what}`, () =>
      assert.deepEqual(formatBreaks(RELEASED, { ...RELEASED, ...change }), []));

  for (const [what, change] of Object.entries({
    'a new field': withField('second'),
    'a new event': { events: { ...RELEASED.events, removed: { ip: 'first' } } },
    'a new format with its journal version': { ...withRow(2, 4), ...withField('next') },
    'a new format with its log version': { ...withRow(3, 3), ...withField('next') },
    'other numbers': { rows: { ...RELEASED.rows, second: { journal: 2, log: 4 } } },
    'a field that moves to another format': { events: { added: { ip: 'second', meta: { mtu: 'second' } } } },
    'a new field in a file': withFile(2, 'server', 'token'),
    'a file that loses a field': withFile(2),
    'a lower version of a file': withFile(1, 'server'),
  }))
    it(`the compatibility check of stored formats forbids ${what}`, () =>
      assert.equal(formatBreaks(RELEASED, { ...RELEASED, ...change }).length, 1));
});
