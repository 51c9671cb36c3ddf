import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingFrom, newTypes } from './compare.ts';
import { typesOf } from './surface/types.ts';

describe('missingFrom', () => {
  const recorded = { list: { exit: 0, flags: ['--vm', '--tag'], columns: ['IP', 'VM'] } };
  const after = (change: object) => missingFrom(recorded, { list: { ...recorded.list, ...change }, added: {} });

  it('the compatibility check of CLI output accepts new keys, new or reordered list items, and new columns at the end', () => {
    assert.deepEqual(after({ labels: [], flags: ['--tag', '--nic', '--vm'], columns: ['IP', 'VM', 'NIC'] }), []);
  });

  it('the compatibility check of CLI output reports a missing key', () =>
    assert.deepEqual(missingFrom(recorded, {}), ['list is gone']));

  it('the compatibility check of CLI output reports a missing list item', () =>
    assert.deepEqual(after({ flags: ['--vm'] }), ['list > flags > --tag is gone']));

  it('the compatibility check of CLI output reports a changed value', () =>
    assert.deepEqual(after({ exit: 1 }), ['list > exit changed from 0 to 1']));

  it('the compatibility check of CLI output reports a list that has become an object', () => {
    assert.deepEqual(after({ flags: {} }), ['list > flags changed from ["--vm","--tag"] to {}']);
  });

  for (const columns of [['IP'], ['VM', 'IP'], ['IP', 'NIC', 'VM'], ['IP', 'Owner']]) {
    it(`the compatibility check of CLI output reports that the columns IP, VM have changed to ${columns.join(', ')}`, () => {
      assert.deepEqual(after({ columns }), [`list > columns changed from ["IP","VM"] to ${JSON.stringify(columns)}`]);
    });
  }
});

describe('newTypes', () => {
  const between = (recorded: unknown, current: unknown) =>
    newTypes({ report: typesOf(recorded) }, { report: typesOf(current) });

  it('the compatibility check of JSON output reports a nested field whose type has changed in only one item of a list', () => {
    assert.deepEqual(between([{ use: { total: 1 } }], [{ use: { total: 1 } }, { use: { total: '2' } }]), [
      'types > report > [].use.total may now be string',
    ]);
  });

  it('the compatibility check of JSON types reports a list that has become an object', () => {
    assert.deepEqual(between({ tags: [] }, { tags: {} }), ['types > report > .tags may now be object']);
  });

  it('the compatibility check of JSON output accepts new fields, null values, and a field whose type has been narrowed', () => {
    assert.deepEqual(between([{ a: 1, b: null }, { a: '2' }], [{ a: 1, b: 1, c: '' }, { a: null }]), []);
  });

  it('the compatibility check of JSON types reports a response that was recorded for an earlier release and is now missing', () => {
    assert.deepEqual(newTypes({ report: {} }, {}), ['types > report is gone']);
  });
});
