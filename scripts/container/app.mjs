// @ts-check
// Lays out ippool in the container image: `node scripts/container/app.mjs FOLDER` copies the program from dist/, with its licenses
// and its bill of materials.
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { buildSync } from 'esbuild';
import { ROOT } from '../bundle.mjs';
import { resetTimes } from './files.mjs';

const [, , root = ''] = process.argv;
/** @type {{ name: string, bin: Record<string, string> }} */
const { name, bin } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

const home = join(root, 'usr/lib', name);
const dist = join(home, 'dist');
execFileSync(process.execPath, [join(ROOT, 'scripts/copy-program.mjs'), home], { env: {}, stdio: 'inherit' });
// The source maps are almost as large as the code.
for (const file of readdirSync(dist)) if (file.endsWith('.map')) rmSync(join(dist, file));

// The scripts need a service of their own version, so hosts can copy them from the image.
for (const path of ['hook-host.sh', 'vm-clone.sh', 'vm-hook.sh', 'vm-run.sh', 'inventory', 'libvirt/wrapper.sh']) {
  cpSync(join(ROOT, 'config', path), join(home, 'config', path), { recursive: true });
}

for (const folder of ['usr/bin', 'var/lib/db/sbom']) mkdirSync(join(root, folder), { recursive: true });
const program = join(root, 'usr/bin', name);
// Not a shell script, so that `node /usr/bin/ippool` works too. scripts/package/ippool.sh explains the flag.
writeFileSync(program, `#!/usr/bin/node --max-semi-space-size=4\nimport('../lib/${name}/dist/main.js');\n`);
chmodSync(program, 0o755);
for (const alias of Object.keys(bin)) if (alias !== name) symlinkSync(name, join(root, 'usr/bin', alias));
const healthcheck = join(root, 'usr/bin/healthcheck');
buildSync({
  entryPoints: [join(ROOT, 'scripts/container/healthcheck.ts')],
  outfile: healthcheck,
  bundle: true,
  platform: 'node',
  // Each thread counts toward the container's limit on processes.
  banner: { js: '#!/usr/bin/node --v8-pool-size=1' },
});
chmodSync(healthcheck, 0o755);

const documents = join(root, 'usr/share/doc', name);
mkdirSync(documents, { recursive: true });
copyFileSync(join(ROOT, 'LICENSE'), join(documents, 'LICENSE'));
writeFileSync(join(documents, 'LICENSES.txt.gz'), gzipSync(readFileSync(join(dist, 'LICENSES.txt')), { level: 9 }));
rmSync(join(dist, 'LICENSES.txt'));
renameSync(join(dist, `${name}.cdx.json`), join(root, 'var/lib/db/sbom', `${name}.cdx.json`));

resetTimes(root);
