// @ts-check
// `node scripts/copy-program.mjs FOLDER` copies the built program for the Debian package or the image. It adds a compile cache, which
// fits only the Node.js that runs this script.
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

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

execFileSync(process.execPath, [join(ROOT, 'scripts/fill-cache.mjs'), dist], {
  stdio: ['ignore', 'ignore', 'inherit'],
});
