// Adds Debian's metadata to a tree of files, and packs it.
import { createHash } from 'node:crypto';
import { cpSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { packageVersion } from '../../src/base/process/version.ts';
import { filesBelow, resetModes, ROOT, write } from './files.ts';
import { run } from './run.ts';
import type { Runtime } from './runtime.ts';

const DEBIAN = join(ROOT, 'scripts/package/debian');
/** The field requires a mail address, which the project does not have. */
const MAINTAINER = 'The ippool authors <maintainers@ippool.invalid>';
/** The hooks need curl, and setup needs ip. flock is in util-linux, which Debian always installs. */
const DEPENDS = ['curl', 'iproute2'] as const;

/** @returns the path of the package, which is beside the tree */
export function buildDeb(tree: string, runtime: Runtime, compression: 'xz' | 'none'): string {
  // For dpkg, 1.0.0~rc.1 is older than 1.0.0, but 1.0.0-rc.1 is newer.
  const version = packageVersion().replaceAll('-', '~');
  write(join(tree, 'usr/share/doc/ippool/changelog.gz'), changelog(version));
  cpSync(join(DEBIAN, 'lintian-overrides'), join(tree, 'usr/share/lintian/overrides/ippool'));

  const files = filesBelow(tree);
  write(join(tree, 'DEBIAN/control'), control(version, runtime, files));
  write(join(tree, 'DEBIAN/md5sums'), files.map((path) => `${md5(path)}  ${relative(tree, path)}\n`).join(''));
  for (const name of ['preinst', 'postinst', 'prerm', 'postrm']) {
    cpSync(join(DEBIAN, `${name}.sh`), join(tree, 'DEBIAN', name));
  }
  resetModes(tree);

  const path = join(tree, '..', `ippool_${version}_${runtime.architecture}.deb`);
  run('dpkg-deb', ['--root-owner-group', `-Z${compression}`, '--build', tree, path]);
  return path;
}

/** The libraries of Node.js are in `Pre-Depends`, so that dpkg never replaces a working program with one that cannot start. */
function control(version: string, runtime: Runtime, files: readonly string[]): string {
  const kibibytes = files.reduce((sum, path) => sum + Math.ceil(statSync(path).size / 1024), 0);
  return `Package: ippool
Version: ${version}
Architecture: ${runtime.architecture}
Maintainer: ${MAINTAINER}
Installed-Size: ${String(kibibytes)}
Pre-Depends: ${runtime.depends.toSorted().join(', ')}
Depends: ${DEPENDS.join(', ')}
Recommends: dnsmasq-base, nftables
Suggests: etcd-server
Section: net
Priority: optional
Description: IP address manager for virtual machines
 ippool gives every VM its own IP address. This package contains the service,
 its command-line client, and the agent for libvirt and Proxmox VE.
 .
 It includes Node.js ${runtime.version} for its own use. Installing it starts nothing.
`;
}

function changelog(version: string): string {
  return `ippool (${version}) stable; urgency=medium

  * See /usr/lib/ippool/CHANGELOG.md for the changes.

 -- ${MAINTAINER}  ${new Date().toUTCString().replace('GMT', '+0000')}
`;
}

function md5(path: string): string {
  return createHash('md5').update(readFileSync(path)).digest('hex');
}
