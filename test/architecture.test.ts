import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { FORBIDDEN_PARTS, LAYERS, PART_EXCEPTIONS, partOf, PARTS, ROOMS } from '../scripts/lint/layers.js';
import { tableRows } from './support/page.ts';

// `npm run lint` checks the imports against these tables. This checks the tables themselves.

const SRC = new URL('../src/', import.meta.url);
const entryOf = (path: string) => path.replace(/\/.*/, '/');
const ENTRIES = Object.entries(LAYERS).map(([entry, { imports }]): [string, string[]] => [
  entry,
  imports.filter((path) => !path.startsWith('..')).map(entryOf),
]);

/** The rows that may import themselves or a later row. */
function upward(rows: [string, string[]][]): string[] {
  return rows.flatMap(([name, imports], index) => {
    const lower = rows.slice(0, index).map(([other]) => other);
    return imports.filter((other) => !lower.includes(other)).map((other) => `${name} may import ${other}`);
  });
}

describe('the import tables', () => {
  it("the linter's import rules let each top-level module of src/ depend only on lower layers, so no cycle is possible", () =>
    assert.deepEqual(upward(ENTRIES), []));

  it("the linter's import rules let each folder of src/service depend only on lower layers, so no cycle is possible", () =>
    assert.deepEqual(upward(Object.entries(ROOMS)), []));

  it('each of the exceptions to the limits of the parts names a file that exists, and an import that would be forbidden', () => {
    for (const [file, imports] of Object.entries(PART_EXCEPTIONS)) {
      assert.ok(existsSync(new URL(file, SRC)), `${file} is gone`);
      for (const other of imports)
        assert.ok(FORBIDDEN_PARTS[partOf(file)]?.includes(partOf(other)), `${file} may import ${other} anyway`);
    }
  });

  it('the list of exceptions to the limits of the parts does not grow', () =>
    assert.equal(
      Object.values(PART_EXCEPTIONS).flat().length,
      13,
      'Move the code instead of adding an exception. If you have removed one, lower this number.',
    ));

  it('each entry of src/ and each room of src/service has one part, and each path of a part exists', () => {
    const paths = Object.values(PARTS).flat();
    const entriesOf = (folder: string) =>
      readdirSync(new URL(folder, SRC), { withFileTypes: true }).map(
        (entry) => folder + entry.name + (entry.isDirectory() ? '/' : ''),
      );
    const expected = [...entriesOf(''), ...entriesOf('service/').filter((path) => path.endsWith('/'))];
    const existing = paths.filter((path) => existsSync(new URL(path, SRC)));
    assert.deepEqual(paths.toSorted(), [...new Set([...expected, ...existing])].sort());
  });
});

describe('the table of folders in ARCHITECTURE.md', () => {
  const rows = tableRows('ARCHITECTURE.md', 'in `src/`', 'layer', 'part').flatMap(([names = '', layer, part]) =>
    [...names.matchAll(/`([^`]+)`/g)].map(([, path]) => ({ path, layer: Number(layer), part })),
  );

  it("ARCHITECTURE.md gives each folder the part that it has in the linter's rules", () => {
    assert.deepEqual(
      rows.map(({ path, part }) => `${path} ${part}`).sort(),
      Object.entries(PARTS)
        .flatMap(([part, paths]) => paths.map((path) => `${path} ${part}`))
        .sort(),
    );
  });

  it('each folder of src/ may import only from lower layers of ARCHITECTURE.md', () => {
    const layers = new Map(rows.map(({ path, layer }) => [path, layer]));
    assert.equal(layers.get('net/'), 0);
    // The wiring and the settings have no number, and NaN compares as false.
    const wrong = ENTRIES.flatMap(([entry, imports]) =>
      imports
        .filter((other) => layers.get(other)! >= layers.get(entry)!)
        .map((other) => `${entry} may import ${other}`),
    );
    assert.deepEqual(wrong, []);
  });
});
