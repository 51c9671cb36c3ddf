// @ts-check
// Lays out ippool in the container image: `node scripts/container/app.mjs FOLDER` makes one file of the sources and all packages,
// with their licenses and a bill of materials.
import { chmodSync, copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { bundle, licenseTexts, ROOT, writeBomOf } from '../bundle.mjs';
import { resetTimes } from './files.mjs';

const [, , root = ''] = process.argv;
/** @type {{ name: string, bin: Record<string, string> }} */
const { name, bin } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

const program = join(root, 'usr/bin', name);
const packages = await bundle({
  entryPoints: ['src/main.ts'],
  outfile: program,
  // CommonJS loads Node's own modules when the code that needs them runs, not all of them at the start.
  format: 'cjs',
  minify: true,
  keepNames: true, // in stack traces
});
chmodSync(program, 0o755);
for (const alias of Object.keys(bin)) if (alias !== name) symlinkSync(name, join(root, 'usr/bin', alias));
copyFileSync(join(ROOT, 'scripts/container/healthcheck.sh'), join(root, 'usr/bin/healthcheck'));

const documents = join(root, 'usr/share/doc', name);
mkdirSync(documents, { recursive: true });
copyFileSync(join(ROOT, 'LICENSE'), join(documents, 'LICENSE'));
writeFileSync(join(documents, 'LICENSES.txt.gz'), gzipSync(licenseTexts(packages), { level: 9 }));
writeBomOf(packages, join(root, 'var/lib/db/sbom', `${name}.cdx.json`));

resetTimes(root);
