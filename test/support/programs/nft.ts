import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from './machine.ts';

/** @returns a PATH with which `nft` works from outside on the rules of a machine that has `nft` */
export async function pathWithNftOf(machine: Machine): Promise<string> {
  const outside = join(machine.folder, 'outside');
  mkdirSync(outside);
  const script = `#!/bin/sh\nexec nsenter --net --mount --target ${await machine.pid()} /usr/sbin/nft "$@"\n`;
  writeFileSync(join(outside, 'nft'), script, { mode: 0o755 });
  return `${outside}:/usr/bin:/bin`;
}
