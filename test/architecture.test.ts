import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { BROWSER, CALLERS, IO, ORDER, OUTSIDE_SERVICE, PACKAGES, PORTS } from '../scripts/lint/layers.js';
import { pageText, tableRows } from './support/page.ts';

// `npm run lint` checks the imports against these lists. This checks the lists themselves, and the pages that repeat them.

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

describe('the pages about src/', () => {
  const folders = Object.keys(ORDER).filter((folder) => folder !== 'features/');

  for (const folder of folders) {
    it(`src/${folder}README.md lists the entries of its folder in the linter's order`, () => {
      const entries = tableRows(`src/${folder}README.md`, 'entry', 'job').map(([entry]) => /`(.*?)`/.exec(entry)?.[1]);
      assert.deepEqual(entries, ORDER[folder]);
    });
  }

  it("src/README.md lists the features in the linter's order", () => {
    const features = pageText('src/README.md').match(/(?<=\(features\/)\w+\//g);
    assert.deepEqual(features, ORDER['features/']);
  });

  it('each link in the READMEs of src/ leads to a file or a folder', () => {
    const targets = folders.flatMap((folder) =>
      Array.from(pageText(`src/${folder}README.md`).matchAll(/\]\((.*?)\)/g), ([, path]) => join(folder, path)),
    );
    assert.deepEqual(
      targets.filter((path) => !existsSync(new URL(path, SRC))),
      [],
    );
  });
});
