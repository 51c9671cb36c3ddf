import { execFile } from 'node:child_process';
import { chmod, copyFile, cp, mkdir, readdir, realpath, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { pageText } from '../support/page.ts';
import { cached } from '../support/programs/cache.ts';
import { pathOf } from '../support/programs/tools.ts';

const run = promisify(execFile);

/** What the Dockerfile and npm call; every one is also in node:26-bookworm-slim. */
const PROGRAMS = ['sh', 'env', 'install', 'flock', 'dpkg-query'];
/** Records of dpkg about the libraries of Node, for the bill of materials. */
const RECORDS = /^(?:libatomic1|libc6|libgcc-s1|libstdc\+\+6)\b.*\.list$/;
const PASSWD = 'root:x:0:0:root:/root:/bin/sh\n';

/** A stand-in for an image on which the Dockerfile builds. */
export interface Base {
  /** As in the Dockerfile. */
  readonly name: string;
  readonly root: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Lays out the stand-ins in the subfolders `node` and `busybox`. */
export async function layBases(folder: string): Promise<Base[]> {
  const dockerfile = pageText('Dockerfile');
  const [, name = ''] = /^ARG BUSYBOX=(\S+)$/m.exec(dockerfile) ?? [];
  const busybox = { name, root: join(folder, 'busybox'), env: {} };
  await layBusybox(busybox.root);
  return [await layNodeBase(join(folder, 'node'), dockerfile), busybox];
}

/** Lays out the stand-in for the image of Node.js that the text of a Dockerfile names. */
export async function layNodeBase(root: string, dockerfile: string): Promise<Base> {
  const [, name = '', major = ''] = /^ARG BASE=(node:(\d+)-\S+)$/m.exec(dockerfile) ?? [];
  const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin', ...(await layNode(root, major)) };
  return { name, root, env };
}

/**
 * Lays out the root of an image that stands in for node:26-bookworm-slim, so that no registry of images is needed. Node is
 * the binary of nodejs.org, as in that image, from its package on npm; everything else comes from this host.
 *
 * @param major version of Node
 * @returns variables that the image needs to reach the npm registry as this host does
 */
async function layNode(root: string, major: string): Promise<Readonly<Record<string, string>>> {
  for (const folder of ['usr/bin', 'usr/lib/node_modules', 'etc', 'dev', 'proc', 'sys', 'root', 'tmp', 'var/lib']) {
    await mkdir(join(root, folder), { recursive: true });
  }
  await chmod(join(root, 'tmp'), 0o1777);
  await symlink('usr/bin', join(root, 'bin'));
  await writeFile(join(root, 'etc/passwd'), PASSWD);
  await copyFile('/etc/os-release', join(root, 'etc/os-release'));
  await copyProgram('node', join(cached(`nodejs-org-${major}`), 'package/bin/node'), root);
  for (const name of PROGRAMS) await copyProgram(name, existing(name), root);

  const records = (await readdir('/var/lib/dpkg/info')).filter((name) => RECORDS.test(name));
  await mkdir(join(root, 'var/lib/dpkg/info'), { recursive: true });
  for (const name of ['status', 'info/format', ...records.map((record) => `info/${record}`)]) {
    await copyFile(join('/var/lib/dpkg', name), join(root, 'var/lib/dpkg', name));
  }

  const npm = dirname(dirname(await realpath(existing('npm'))));
  await cp(npm, join(root, 'usr/lib/node_modules/npm'), { recursive: true });
  await symlink('../lib/node_modules/npm/bin/npm-cli.js', join(root, 'usr/bin/npm'));
  const { stdout: registry } = await run('npm', ['config', 'get', 'registry']);
  await writeFile(join(root, 'root/.npmrc'), `prefer-offline=true\nregistry=${registry}`);

  // Behind a proxy with a certificate of its own.
  const certificates = process.env.NODE_EXTRA_CA_CERTS;
  if (!certificates) return {};
  await copyFile(certificates, join(root, 'etc/extra-ca.pem'));
  return { NODE_EXTRA_CA_CERTS: '/etc/extra-ca.pem' };
}

/** Lays out the root of an image that stands in for busybox, with the static one of Debian. */
async function layBusybox(root: string): Promise<void> {
  await mkdir(join(root, 'bin'), { recursive: true });
  await copyFile(existing('busybox'), join(root, 'bin/busybox'));
}

async function copyProgram(name: string, path: string, root: string): Promise<void> {
  await copyFile(await realpath(path), join(root, 'usr/bin', name));
  const { stdout } = await run('ldd', [path]);
  for (const [library] of stdout.matchAll(/\/\S+/g)) {
    await mkdir(dirname(join(root, library)), { recursive: true });
    await copyFile(library, join(root, library)); // follows links
  }
}

function existing(command: string): string {
  const path = pathOf(command);
  if (path === undefined) throw new Error(`${command} is not in PATH`);
  return path;
}
