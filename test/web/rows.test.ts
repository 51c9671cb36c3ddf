import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { csvHead, csvOf } from '../../src/web/table/csv.ts';
import { NETWORK_FILTERS, TEXT_FILTER } from '../../src/web/table/filter.ts';
import { pageOf, type RowsRequest, type Valued } from '../../src/web/table/rows.ts';

const web = {
  cidr: '10.1.0.0/24',
  name: 'web',
  account: 'aws:1',
  platform: 'aws',
  environment: 'production',
  tier: 'prd',
  region: 'eu-west-1',
  role: 'vms',
  labels: { team: 'web' },
};
const lab = { cidr: '10.20.0.0/16', name: '=lab, "old"', region: 'us-east-1', labels: { team: 'lab' } };
const plain = { cidr: '10.3.0.0/16', name: 'plain', region: 'ap-south-1' };
const ALL: readonly { readonly cidr: string; readonly name: string }[] = [web, lab, plain];

const COLUMNS: readonly Valued<(typeof ALL)[number]>[] = [
  { name: 'cidr', value: ({ cidr }) => cidr },
  { name: 'name', value: ({ name }) => name },
];

function page(request: Partial<RowsRequest>) {
  const { rows, next } = pageOf(ALL, COLUMNS, {
    filters: {},
    sort: undefined,
    cursor: undefined,
    limit: 10,
    ...request,
  });
  return { names: rows.map(({ name }) => name), next };
}

describe('the rows of a table', () => {
  it("each network filter of a console table shows only the rows that have the filter's value", () => {
    const { labels: _, ...texts } = web;
    const values: Readonly<Record<string, string>> = {
      ...texts,
      label: 'team=web',
      within: '10.1.0.0/16',
      containing: '10.1.0.7',
    };
    for (const { name } of [...NETWORK_FILTERS, TEXT_FILTER]) {
      const filters = { [name]: name === TEXT_FILTER.name ? '10.1 WEB' : (values[name] ?? '') };
      assert.deepEqual(page({ filters }).names, ['web'], name);
    }
    assert.deepEqual(page({ filters: { region: 'eu-west-1,ap-south-1' } }).names, ['web', 'plain']);
    assert.deepEqual(page({ filters: { label: 'team' } }).names, ['web', lab.name]);
  });

  it("the beginning of an address finds no row of a console table by the middle of the row's CIDR", () => {
    assert.deepEqual(page({ filters: { text: '10.20.' } }).names, [lab.name]);
    assert.deepEqual(page({ filters: { text: '20.' } }).names, []);
    assert.deepEqual(page({ filters: { text: '20' } }).names, [lab.name]);
  });

  it('a console table sorted by CIDR orders its rows by address, and splits them into pages', () => {
    assert.deepEqual(page({ sort: '-cidr', limit: 2 }), { names: [lab.name, 'plain'], next: '2' });
    assert.deepEqual(page({ sort: '-cidr', limit: 2, cursor: '2' }), { names: ['web'], next: undefined });
  });

  it("the console's CSV export quotes commas and quotation marks, and escapes a value that a spreadsheet would run as a formula", () => {
    assert.equal(csvHead(COLUMNS) + csvOf([lab], COLUMNS), `cidr,name\r\n10.20.0.0/16,"'=lab, ""old"""\r\n`);
  });
});
