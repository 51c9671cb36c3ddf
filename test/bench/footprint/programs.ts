import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cached } from '../../support/programs/cache.ts';

const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

/** Command lines for one version of Node.js. */
export interface Programs {
  readonly version: string;
  readonly bareServer: readonly string[];
  readonly bareGet: readonly string[];
  /** As npm installs it, without flags for Node.js. */
  readonly ippool: readonly string[];
  /** The files of the image with the flags of its launcher, outside a container. */
  readonly image: readonly string[];
}

/** The Node.js of the image and of the Debian package. */
export function shippedNode(): string {
  return join(cached('nodejs-org-26'), 'package/bin/node');
}

/** Runs Node.js without the caller's variables: NODE_EXTRA_CA_CERTS alone doubles its start. */
export function cleanNode(node: string): string[] {
  return ['env', '-i', 'PATH=/usr/bin:/bin', node];
}

/** @param folder an empty one, for the files of the image */
export function programsOf(node: string, folder: string): Programs {
  execFileSync(node, [path('../../../scripts/container/app.mjs'), folder]);
  const launcher = join(folder, 'usr/bin/ippool');
  const [shebang = ''] = readFileSync(launcher, 'utf8').split('\n');
  const clean = cleanNode(node);
  return {
    version: execFileSync(node, ['--print', 'process.versions.node'], { encoding: 'utf8' }).trim(),
    bareServer: [...clean, path('../http/raw.mjs')],
    bareGet: [...clean, path('get.mjs')],
    ippool: [...clean, path('../../../src/bin.cjs')],
    image: [...clean, ...shebang.split(' ').slice(1), launcher],
  };
}
