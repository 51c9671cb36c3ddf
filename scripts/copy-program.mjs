// @ts-check
// `node scripts/copy-program.mjs FOLDER` copies the built program for the Debian package or the image. It adds a compile cache, which
// fits only the Node.js that runs this script.
import { chmodSync, cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import module from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
/** With their imports, these files of dist/ are what a server, an agent, and the commands load at their start. */
const STARTS = /^(?:agent|cli|commands|config|connection|list|print-table|serve|serve-flags|server)-[A-Z\d]+\.js$/;

const [, , home] = process.argv;
if (home === undefined) throw new Error('Usage: node scripts/copy-program.mjs FOLDER');
const dist = resolve(home, 'dist');

// The rest of dist/ is the library with its types, the stamps of the build, and the checkout's own compile cache.
const files = readdirSync(join(ROOT, 'dist')).filter((file) => /\.(?:js|json|map|txt)$/.test(file));
for (const file of files) cpSync(join(ROOT, 'dist', file), join(dist, file));
const { name, version, license, type, dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
writeFileSync(
  join(home, 'package.json'),
  `${JSON.stringify({ name, version, license, type, dependencies }, null, 2)}\n`,
);

// Earlier versions have no cache that is still valid in another folder.
if (process.versions.node.localeCompare('24.12', 'en', { numeric: true }) >= 0) await fillCache(join(dist, '.cache'));

/** @param {string} directory the one that src/cli/compile-cache.ts uses */
async function fillCache(directory) {
  module.enableCompileCache({ directory, portable: true });
  for (const file of files.filter((each) => STARTS.test(each))) await import(pathToFileURL(join(dist, file)).href);
  module.flushCompileCache();
  // Node.js makes the files readable only by their owner.
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    chmodSync(join(entry.parentPath, entry.name), entry.isFile() ? 0o644 : 0o755);
  }
}
