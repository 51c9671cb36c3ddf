import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { readImportFile } from '../../../src/importer/import-file.ts';
import { fileError, reading } from '../../../src/base/input/file-error.ts';
import { readJson } from '../../../src/base/input/json.ts';

it("the JSON file reader explains a syntax error in plain words, without quoting the file's strings, which may be secret", () => {
  for (const [text, problem] of [
    ['', 'it is empty'],
    ['{"a": [1, {}, []]', 'it ends too early'],
    ['{\n"a": 1\n"secret": 2}', 'expected a comma or a closing bracket (line 3, column 1)'],
    ['[1,]', 'remove the comma before ] (column 4)'],
    ["{'a': 1}", `unexpected "'"; names and texts need double quotes (column 2)`],
    ['{"a" 1}', 'expected a colon (column 6)'],
    ['{"a": secret}', 'unexpected "s"; names and texts need double quotes (column 7)'],
    ['{ // why\n}', 'JSON has no comments, so remove this one (line 1, column 3)'],
    [
      '["C:\\data"]',
      'a text lacks its closing quote, or has a tab or a backslash that must be written as \\t or \\\\ (column 2)',
    ],
  ] as const) {
    assert.throws(() => readJson(text, 'f'), { code: 'usage', message: `f is not valid JSON: ${problem}` });
  }
});

it('the JSON file reader finds a cause for every text that JSON.parse refuses', async () => {
  const unit = fc.constantFrom(...'{}[],:"\\/*#01-+.eu \t\n\v\u00a0\u2028', '"a"', 'true');
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => {
      try {
        JSON.parse(text);
      } catch {
        assert.throws(() => readJson(text, 'f'), { code: 'usage', message: /column \d+\)$|empty$|too early$/ });
      }
    }),
    { numRuns: 2000 },
  );
});

it('an unexpected exception while reading an import file is reported as "the file is damaged", without internal details', async () => {
  const fail = () => {
    throw new TypeError("Cannot read properties of undefined (reading 'length')");
  };
  const expected = { code: 'import_refused', message: /^f cannot be read: it is damaged[^()]*$/ };
  assert.throws(() => reading('f', fail), expected);
  const choices = { format: undefined, columns: [], sheets: [], dates: {}, vrfs: new Map(), skipsUnnamed: false };
  const options = { file: 'f', purpose: 'import', choices, warn: fail, onTables: fail } as const;
  await assert.rejects(readImportFile({ format: 'table', text: 'ip' }, options), expected);
  await assert.rejects(
    reading('f', () => Promise.reject(fileError('f', 'is empty'))),
    { message: 'f is empty' },
  );
});
