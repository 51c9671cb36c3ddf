import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LAYERS, ROOMS } from '../scripts/lint/layers.js';
import { tableRows } from './support/page.ts';

// `npm run lint` checks the imports against these tables. This checks the tables themselves.

const partOf = (path: string) => path.replace(/\/.*/, '/');
const PARTS = Object.entries(LAYERS).map(([part, { imports }]): [string, string[]] => [
  part,
  imports.filter((path) => !path.startsWith('..')).map(partOf),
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
    assert.deepEqual(upward(PARTS), []));

  it("the linter's import rules let each folder of src/service depend only on lower layers, so no cycle is possible", () =>
    assert.deepEqual(upward(Object.entries(ROOMS)), []));

  it('each part of src/ may import only from lower layers of ARCHITECTURE.md', () => {
    const layers = new Map(
      tableRows('ARCHITECTURE.md', 'in `src/`', 'layer').flatMap(([names = '', layer]) =>
        [...names.matchAll(/`([^`]+)`/g)].map(([, name]) => [name, Number(layer)]),
      ),
    );
    assert.equal(layers.get('net/'), 0);
    // The wiring and the settings have no number, and NaN compares as false.
    const wrong = PARTS.flatMap(([part, imports]) =>
      imports.filter((other) => layers.get(other)! >= layers.get(part)!).map((other) => `${part} may import ${other}`),
    );
    assert.deepEqual(wrong, []);
  });
});
