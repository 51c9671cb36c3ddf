// @ts-check
// Compiles src/ into dist/. Packages stay in node_modules, and are loaded from there.
import { rmSync, writeFileSync } from 'node:fs';
import { bundle, licenseTexts, ROOT } from './bundle.mjs';

rmSync(`${ROOT}dist`, { recursive: true, force: true });
const inConsole = await bundle({
  entryPoints: { main: 'src/main.ts', 'client/client': 'src/client/client.ts' },
  outdir: 'dist',
  packages: 'external',
  splitting: true,
  format: 'esm',
  // For `node --enable-source-maps`. The code is not minified, so stack traces are readable without it.
  sourcemap: 'linked',
  sourcesContent: false,
});
writeFileSync(`${ROOT}dist/LICENSES.txt`, licenseTexts(inConsole));
