// @ts-check
// Lays out what the container image consists of below ippool itself: `node system.mjs FOLDER` copies this Node, the
// libraries that it has loaded, and a static busybox. It runs before anything is installed, and needs no package.
import { execFileSync } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { chmodSync, copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { componentOf, ownerIn, resetTimes, writeBom } from './files.mjs';

const [, , root = ''] = process.argv;
const BUSYBOX = '/busybox';
/** Of the base image, when busybox was built without it, as Debian's is. It needs the C library only, as Node does. */
const FLOCK = '/usr/bin/flock';

for (const folder of ['usr/bin', 'etc', 'tmp', 'var/lib']) mkdirSync(join(root, folder), { recursive: true });
symlinkSync('usr/bin', join(root, 'bin'));
chmodSync(join(root, 'tmp'), 0o1777);
// Node asks for the user's name and home, Kubernetes for a user that is a number: both are there.
writeFileSync(
  join(root, 'etc/passwd'),
  'root:x:0:0:root:/:/bin/sh\nippool:x:10001:10001:ippool:/var/lib/ippool:/bin/sh\n',
);
writeFileSync(join(root, 'etc/group'), 'root:x:0:\nippool:x:10001:\n');
// The C library would ask DNS for `localhost` first.
writeFileSync(join(root, 'etc/nsswitch.conf'), 'hosts: files dns\n');
copy('/etc/os-release', '/etc/os-release');

const libraries = await loadedLibraries();
copy(process.execPath, '/usr/bin/node');
const license = join(dirname(process.execPath), '../LICENSE');
if (existsSync(license)) document('node', license);

for (const path of libraries) copy(path, path);
const packages = new Map(libraries.flatMap((path) => debianPackageOf(path) ?? []).map((found) => [found.name, found]));
for (const { name, status } of packages.values()) {
  // One file for each package, as in distroless images: scanners read it without a database of dpkg.
  write(`/var/lib/dpkg/status.d/${name}`, status);
  const copyright = `/usr/share/doc/${name}/copyright`;
  if (existsSync(copyright)) document(name, copyright);
}

copy(BUSYBOX, '/usr/bin/busybox');
const applets = execFileSync(BUSYBOX, ['--list'], { encoding: 'utf8' }).trim().split('\n');
for (const name of applets) if (name !== 'busybox') symlinkSync('busybox', join(root, 'usr/bin', name));
if (!applets.includes('flock')) copy(FLOCK, FLOCK);
const [, busyboxVersion = ''] = /^BusyBox v(\S+)/.exec(execFileSync(BUSYBOX, { encoding: 'utf8' })) ?? [];

writeBom(join(root, 'var/lib/db/sbom/system.cdx.json'), { name: 'ippool-system', version: process.versions.node }, [
  componentOf({
    name: 'node',
    version: process.versions.node,
    license: 'MIT',
    purl: `pkg:generic/node@${process.versions.node}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${process.versions.node}:*:*:*:*:*:*:*`,
  }),
  componentOf({
    name: 'busybox',
    version: busyboxVersion,
    license: 'GPL-2.0-only',
    purl: `pkg:generic/busybox@${busyboxVersion}`,
    cpe: `cpe:2.3:a:busybox:busybox:${busyboxVersion}:*:*:*:*:*:*:*`,
  }),
  ...[...packages.values()].map(({ name, version, purl }) => componentOf({ name, version, purl })),
]);

resetTimes(root);

/** Paths of the libraries in this process, after it has looked up names: older C libraries load some for that. */
async function loadedLibraries() {
  for (const name of ['localhost', 'ippool.invalid']) await lookup(name).catch(() => undefined);
  /** @type {{ sharedObjects: string[] }} */
  const { sharedObjects } = /** @type {any} */ (process.report.getReport());
  // musl lists the program itself too.
  return sharedObjects.filter((path) => path.startsWith('/') && path !== process.execPath);
}

/** @param {string} path @returns {{ name: string, version: string, purl: string, status: string } | undefined} */
function debianPackageOf(path) {
  const dpkg = '/usr/bin/dpkg-query';
  if (!existsSync(dpkg)) return undefined;
  // A merged /usr: the package may call it by either path.
  const owners = [path, `/usr${path}`, path.replace(/^\/usr/, '')].flatMap((candidate) => {
    try {
      return ownerIn(execFileSync(dpkg, ['--search', candidate], { encoding: 'utf8', stdio: 'pipe' })) ?? [];
    } catch {
      return [];
    }
  });
  if (owners[0] === undefined) return undefined;
  const status = execFileSync(dpkg, ['--status', owners[0]], { encoding: 'utf8' });
  const field = (/** @type {string} */ name) => new RegExp(`^${name}: (.*)$`, 'm').exec(status)?.[1] ?? '';
  const [name, version, architecture] = [field('Package'), field('Version'), field('Architecture')];
  const purl = `pkg:deb/debian/${name}@${encodeURIComponent(version)}?arch=${architecture}`;
  return { name, version, purl, status };
}

/** @param {string} from @param {string} to a path in the image */
function copy(from, to) {
  mkdirSync(dirname(join(root, to)), { recursive: true });
  copyFileSync(from, join(root, to)); // follows links
}

/** @param {string} path in the image @param {string | Buffer} content */
function write(path, content) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), content);
}

/** Compressed, as Debian does with long ones. @param {string} name of a package @param {string} file */
function document(name, file) {
  write(`/usr/share/doc/${name}/${basename(file)}.gz`, gzipSync(readFileSync(file), { level: 9 }));
}
