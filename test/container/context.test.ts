import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const RELATIVE_IMPORT = /(?:\bfrom |\bimport[ (]|\brequire\()'(\.\.?\/[^']+)'/g;

describe('the build context of the image', () => {
  const [first, ...exceptions] = read('.dockerignore').match(/^[^#\n].*/gm) ?? [];
  const included = exceptions.map(
    (line) => new RegExp(`^${line.slice(1).replaceAll('.', '\\.').replaceAll('*', '[^/]*')}(?:/|$)`),
  );
  const isIncluded = (path: string): boolean => included.some((pattern) => pattern.test(path));

  it(".dockerignore excludes everything from the image's build context except a list of paths", () => {
    assert.equal(first, '*');
    for (const line of exceptions) assert.match(line, /^![\w./*-]+$/);
  });

  it(".dockerignore excludes no file that the image's source code imports", () => {
    const files = ['src', 'scripts']
      .flatMap((folder) => readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile() && /\.(?:tsx?|[cm]?js)$/.test(entry.name))
      .map((entry) => relative(ROOT, join(entry.parentPath, entry.name)))
      .filter(isIncluded)
      // The image starts the bundle directly, so it does not use this launcher for checkouts.
      .filter((file) => file !== 'src/bin.cjs');
    const imported = files.flatMap((file) =>
      [...read(file).matchAll(RELATIVE_IMPORT)].map(([, path = '']) => join(dirname(file), path)),
    );
    assert.ok(imported.includes('config/ippool.service'), 'the search finds the imports of files outside src/');
    assert.deepEqual([...new Set(imported.filter((path) => !isIncluded(path)))], [], 'Add these to .dockerignore');
  });
});

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}
