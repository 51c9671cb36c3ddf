import assert from 'node:assert/strict';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { pageText } from '../support/page.ts';
import { anchorsIn, brokenReferences } from './references.ts';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));

const below = (folder: string) =>
  readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
    .map((name) => join(folder, name))
    .filter((path) => statSync(join(ROOT, path)).isFile());
const pages = [
  ...readdirSync(ROOT),
  'test/README.md',
  'test/bench/README.md',
  ...['docs', 'config', 'examples'].flatMap(below),
].filter(isPage);

interface Link {
  /** From the root of the repository. */
  readonly path: string;
  readonly fragment: string | undefined;
}

function isPage(path: string): boolean {
  return path.endsWith('.md');
}

/** The text without code, in which brackets and # have another meaning. */
function prose(page: string): string {
  return pageText(page)
    .replaceAll(/^```[^]*?^```$/gm, '')
    .replaceAll(/(?<!\[)`[^`\n]*`(?!\])/g, '`code`');
}

/** Links and images to files of the repository. */
function linksOf(page: string): Link[] {
  return [...prose(page).matchAll(/\]\(([^)\s]+)\)/g)]
    .map(([, target = '']) => target)
    .filter((target) => !/^[a-z]+:/.test(target))
    .map((target) => {
      const [path = '', fragment] = target.split('#');
      return { path: path === '' ? page : normalize(join(dirname(page), path)), fragment };
    });
}

describe('README.md', () => {
  it('every file in docs/ can be reached by links from README.md', () => {
    const reached = new Set(['README.md']);
    for (const page of reached) {
      if (isPage(page) && existsSync(join(ROOT, page))) for (const { path } of linksOf(page)) reached.add(path);
    }
    assert.deepEqual(
      below('docs').filter((path) => !reached.has(path)),
      [],
    );
  });
});

describe('every link leads to a file, and to a heading of it,', () => {
  const anchors = new Map(pages.map((page) => [page, anchorsIn(pageText(page))]));
  for (const page of pages) {
    it(`every link in ${page} leads to an existing file and heading`, () => {
      const broken = linksOf(page).filter(
        ({ path, fragment }) =>
          !existsSync(join(ROOT, path)) || (fragment !== undefined && anchors.get(path)?.includes(fragment) !== true),
      );
      assert.deepEqual(
        broken.map(({ path, fragment }) => (fragment === undefined ? path : `${path}#${fragment}`)),
        [],
      );
    });
  }
});

describe('a page that a file in src/ or config/ names', () => {
  it('every manual page and section that src/ or config/ refers to exists', () => {
    assert.deepEqual(brokenReferences(ROOT, ['src', 'config']), []);
  });
});

describe('a page that an earlier release names', () => {
  it('every manual page and section that an earlier release refers to still exists', () => {
    assert.deepEqual(brokenReferences(ROOT, ['test/docs/released']), []);
  });
});
