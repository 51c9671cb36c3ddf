import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { escapeFormula, unescapeFormula } from '../../../src/api/values/csv-cell.ts';
import { csvWriter } from '../../../src/cli/exchange/csv.ts';
import { readCsv } from '../../../src/importer/formats/csv.ts';
import { linesOfItems } from '../../../src/base/input/json.ts';

describe('guarded', () => {
  it('escaping keeps a spreadsheet from running a cell as a formula, and is reversible', async () => {
    const cell = fc.string({ unit: fc.constantFrom('=', '+', '-', '@', "'", '\t', '\r', 'a', ',', '"', '\n') });
    await fc.assert(
      fc.property(cell, (text) => {
        assert.doesNotMatch(escapeFormula(text), /^[=+\-@\t\r]/);
        assert.equal(unescapeFormula(escapeFormula(text)), text);
      }),
    );
  });

  it("CSV export's protection against spreadsheet formula injection leaves ordinary cells unchanged", () => {
    for (const text of ['', 'web', "'quoted'", '10.0.0.1', 'a=b']) assert.equal(escapeFormula(text), text);
  });
});

describe('csvWriter', () => {
  it("the CSV writer's output parses back to the original values", async () => {
    const row = await csvWriter(['ip', 'description']);
    const text = row(['ip', 'description']) + row(['10.0.0.1', '=a,"b"\nc']);
    const [read] = readCsv(text, 'x.csv', () => 0).rows;
    assert.equal(unescapeFormula(read?.cells[1] ?? ''), '=a,"b"\nc');
  });
});

describe('linesOfItems', () => {
  const list = (text: string, name: string) => linesOfItems(text).get(name);

  it('for error messages, import finds the line number of each array element in a JSON file that is an object of arrays', () => {
    const text = '{"networks":[\n{"cidr":"[,]"},\n\n{"tags":[1,\n2]}],\n"allocations": [{}, {"a":{"b":[1]}},\n"x"]}';
    JSON.parse(text);
    assert.deepEqual(
      [list(text, 'networks'), list(text, 'allocations')],
      [
        [2, 4],
        [6, 6, 7],
      ],
    );
  });

  it('for error messages, import finds the line number of each element in a JSON file that is a single array', () => {
    assert.deepEqual(list('[\n{"allocations":[1,2]},\n 3]', ''), [2, 3]);
  });

  it('"ippool import" records a line number for every array element in a JSON file, for use in error messages, whatever the elements contain', async () => {
    await fc.assert(
      fc.property(fc.array(fc.jsonValue()), (items) => {
        const text = JSON.stringify({ other: [1], items }, undefined, 1);
        assert.equal(list(text, 'items')?.length ?? 0, items.length);
      }),
    );
  });
});
