import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { type Base, layBases } from './base.ts';
import type { Buildah } from './buildah.ts';

export const SOURCE = fileURLToPath(new URL('../../', import.meta.url));
const IMAGE = 'localhost/ippool-test';
const run = promisify(execFile);

/** Builds the Dockerfile as `docker build .` does, on stand-ins for the images that it names. Returns the name. */
export async function buildImage(buildah: Buildah): Promise<string> {
  for (const base of await layBases(join(buildah.folder, 'bases'))) await commit(buildah, base);
  const options = ['--isolation', 'chroot', '--network', 'host', '--pull-never', '--layers=false'];
  // Otherwise, npm would download all packages anew.
  const downloads = join((await run('npm', ['config', 'get', 'cache'])).stdout.trim(), '_cacache');
  if (existsSync(downloads)) options.push('--volume', `${downloads}:/root/.npm/_cacache`);
  await buildah.run('bud', ...options, '--format', 'docker', '--tag', IMAGE, SOURCE);
  return IMAGE;
}

/** Makes an image of a folder under the name that the Dockerfile has for it, so that none is looked for elsewhere. */
async function commit(buildah: Buildah, { root, name, env }: Base) {
  const container = (await buildah.run('from', 'scratch')).trim();
  await buildah.run('add', '--quiet', container, root, '/');
  await buildah.run('config', ...Object.entries(env).map(([key, value]) => `--env=${key}=${value}`), container);
  await buildah.run('commit', '--quiet', '--rm', container, `docker.io/library/${name}`);
}

/** Bytes of an image. */
export interface ImageSize {
  /** All files, unpacked. */
  readonly disk: number;
  /** All files, as one layer in a registry. */
  readonly compressed: number;
}

/** @param root root folder of a container made from the image */
export async function measureImage(root: string): Promise<ImageSize> {
  // `readdir` would follow the link /bin, and count Node.js twice.
  const sizes = (await run('find', [root, '-type', 'f', '-printf', '%s\n'])).stdout.split('\n').map(Number);
  const { stdout } = await run('bash', ['-o', 'pipefail', '-c', 'tar -C "$0" -c . | gzip | wc -c', root]);
  return { disk: sizes.reduce((sum, size) => sum + size, 0), compressed: Number(stdout) };
}
