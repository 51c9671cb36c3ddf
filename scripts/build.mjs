// @ts-check
// Compiles src/ and the packages that it uses into dist/. The npm package, the Debian package, and the image all run these files.
import { rmSync, writeFileSync } from 'node:fs';
import { bundle, licenseTexts, ROOT, writeBomOf } from './bundle.mjs';

rmSync(`${ROOT}dist`, { recursive: true, force: true });
const packages = await bundle();
writeFileSync(`${ROOT}dist/LICENSES.txt`, licenseTexts(packages));
writeBomOf(packages, `${ROOT}dist/ippool.cdx.json`);
