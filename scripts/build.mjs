// @ts-check
// Compiles src/ and the packages that it uses into dist/. The npm package, the Debian package, and the image all run these files.
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { bundle, licenseTexts, ROOT, writeBomOf } from './bundle.mjs';

for (const name of existsSync(`${ROOT}dist`) ? readdirSync(`${ROOT}dist`) : []) {
  try {
    rmSync(`${ROOT}dist/${name}`, { recursive: true, force: true });
  } catch (error) {
    // Another user's compile cache may stay, because Node.js checks each entry against its source.
    if (name !== '.cache') throw error;
  }
}
const packages = await bundle();
writeFileSync(`${ROOT}dist/LICENSES.txt`, licenseTexts(packages));
writeBomOf(packages, `${ROOT}dist/ippool.cdx.json`);
