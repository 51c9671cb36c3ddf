// Checks the Node.js binary that goes into the package, and finds out what it needs from a host.
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { oldestNode } from '../../src/base/process/version.ts';
import { run } from './run.ts';

export interface Runtime {
  readonly path: string;
  readonly version: string;
  /** The path of its license. */
  readonly license: string;
  /** As Debian names it. */
  readonly architecture: string;
  /** The Debian packages of its libraries, in the syntax of `Depends`. */
  readonly depends: readonly string[];
}

/** What {@link PROBE} prints. */
interface Facts {
  /** The binary itself, even if it was started through the shim of a version manager. */
  readonly path: string;
  readonly version: string;
  readonly arch: string;
  readonly libraries: readonly string[];
}

const PROBE = `JSON.stringify({
  path: process.execPath,
  version: process.versions.node,
  arch: process.arch,
  libraries: process.report.getReport().sharedObjects.filter((path) => path.startsWith('/')),
})`;

const REMEDY = 'Download Node.js for Linux from https://nodejs.org, and pass its bin/node to --node.';
const ARCHITECTURES: Readonly<Record<string, string>> = {
  x64: 'amd64',
  arm64: 'arm64',
  ppc64: 'ppc64el',
  s390x: 's390x',
};

/** The libraries that every distribution with glibc has, by their Debian packages. */
const SYSTEM_LIBRARIES: Readonly<Record<string, RegExp>> = {
  libc6: /^(lib(c|dl|m|pthread|rt)|ld-linux[\w-]*|ld64)\.so/,
  libatomic1: /^libatomic\.so/,
  'libgcc-s1': /^libgcc_s\.so/,
  'libstdc++6': /^libstdc\+\+\.so/,
};

/** Relative to the binary: in the archives and images of nodejs.org, and in the packages of NodeSource. */
const LICENSES = ['../../LICENSE', '../../share/doc/nodejs/LICENSE'] as const;

/** @throws Error if the binary is too old, or would not run on another host */
export function inspectRuntime(program: string, license: string | undefined): Runtime {
  const { path, version, arch, libraries } = probe(program);
  if (version.localeCompare(oldestNode(), 'en', { numeric: true }) < 0) {
    throw new Error(`${program} is Node.js ${version}, but ippool needs ${oldestNode()} or later. ${REMEDY}`);
  }
  const names = libraries.map((library) => basename(library));
  const foreign = names.filter((name) => packageOf(name) === undefined);
  if (foreign.length > 0) {
    throw new Error(`${program} is not self-contained: it needs ${foreign.join(', ')}. ${REMEDY}`);
  }
  const architecture = ARCHITECTURES[arch];
  if (architecture === undefined) {
    throw new Error(`${program} is built for ${arch}. Build on one of: ${Object.keys(ARCHITECTURES).join(', ')}.`);
  }
  const packages = new Set(names.flatMap((name) => packageOf(name) ?? []));
  const depends = [...packages].map((name) => (name === 'libc6' ? `libc6 (>= ${oldestGlibc(path)})` : name));
  return { path, version, license: findLicense(path, license), architecture, depends };
}

function probe(program: string): Facts {
  try {
    return JSON.parse(run(resolve(program), ['--print', PROBE], { timeout: 60_000 })) as Facts;
  } catch (cause) {
    throw new Error(`${program} is not a Node.js binary that runs on this machine. ${REMEDY}`, { cause });
  }
}

function packageOf(library: string): string | undefined {
  return Object.entries(SYSTEM_LIBRARIES).find(([, pattern]) => pattern.test(library))?.[0];
}

/** The highest symbol version in the binary's string table is the oldest glibc that can load it. */
function oldestGlibc(binary: string): string {
  const versions = readFileSync(binary, 'latin1').matchAll(/\0GLIBC_2\.(\d+)/g);
  return `2.${String(Math.max(0, ...Array.from(versions, ([, minor]) => Number(minor))))}`;
}

function findLicense(binary: string, named: string | undefined): string {
  const paths = named === undefined ? LICENSES.map((path) => join(binary, path)) : [named];
  const found = paths.find((path) => existsSync(path));
  if (found !== undefined) return realpathSync(found);
  throw new Error(`The license of Node.js is not in ${paths.join(' or ')}. Pass its path to --node-license.`);
}
