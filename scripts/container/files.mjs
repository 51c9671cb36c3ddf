// @ts-check
// What both layouts of the container image write. The same input gives the same files, with one fixed time: a layer that
// has not changed keeps its digest, and is not transferred again.
import { lutimesSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * @param {{ name: string, version: string, purl: string, license?: string, cpe?: string, sha512?: string }} component
 */
export function componentOf({ name, version, purl, license, cpe, sha512 }) {
  return {
    type: 'library',
    'bom-ref': purl,
    name,
    version,
    purl,
    ...(cpe && { cpe }),
    ...(license && { licenses: [{ expression: license }] }),
    ...(sha512 && { hashes: [{ alg: 'SHA-512', content: sha512 }] }),
  };
}

/**
 * Writes a bill of materials in CycloneDX, for scanners.
 *
 * @param {string} path
 * @param {{ name: string, version: string }} subject what the components are parts of
 * @param {readonly ReturnType<typeof componentOf>[]} components
 */
export function writeBom(path, subject, components) {
  mkdirSync(dirname(path), { recursive: true });
  const metadata = { component: { type: 'application', 'bom-ref': subject.name, ...subject } };
  const bom = { bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, metadata, components };
  writeFileSync(path, `${JSON.stringify(bom)}\n`);
}

/**
 * The package that owns a file, from the output of `dpkg-query --search`. Since Debian 13, lines about diversions come first.
 *
 * @param {string} found
 */
export function ownerIn(found) {
  const owner = found.split('\n').find((line) => line.includes(': ') && !line.startsWith('diversion by '));
  return owner?.split(/, |: /)[0];
}

/** Gives a folder and everything in it the time 0. @param {string} root */
export function resetTimes(root) {
  for (const name of readdirSync(root, { encoding: 'utf8', recursive: true })) lutimesSync(join(root, name), 0, 0);
  lutimesSync(root, 0, 0);
}
