import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { BROWSER, CALLERS, IO, ORDER, OUTSIDE_SERVICE, PACKAGES, PORTS } from '../scripts/lint/layers.js';

// `npm run lint` checks the imports against these lists. This checks the lists themselves.

const SRC = new URL('../src/', import.meta.url);
const NOT_IMPORTED = ['README.md', 'bin.cjs'];

describe("the linter's lists", () => {
  for (const [folder, order] of Object.entries(ORDER)) {
    it(`the linter's order of src/${folder} has each entry of that folder once`, () => {
      const entries = readdirSync(new URL(folder, SRC), { withFileTypes: true })
        .filter(({ name }) => !NOT_IMPORTED.includes(name))
        .map((entry) => (entry.isDirectory() ? `${entry.name}/` : order.includes('*.ts') ? '*.ts' : entry.name));
      assert.deepEqual(order.toSorted(), [...new Set(entries)].sort());
    });
  }

  it("each path in the linter's limits exists", () => {
    const paths = [IO, PORTS, BROWSER, CALLERS, OUTSIDE_SERVICE, Object.keys(PACKAGES)].flat();
    assert.deepEqual(
      paths.filter((path) => !existsSync(new URL(path.replace('*.ts', ''), SRC))),
      [],
    );
  });
});
