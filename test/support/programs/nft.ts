import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cached } from './cache.ts';
import { libraries } from './libraries.ts';
import { type Machine, quoted } from './machine.ts';

/** Gives a machine `nft`. @returns a PATH with which `nft` works on the rules of that machine from outside too */
export async function installNft(machine: Machine): Promise<string> {
  const root = cached('nftables');
  const outside = join(machine.folder, 'outside');
  const scriptOf = (prefix: string) =>
    `#!/bin/sh\nLD_LIBRARY_PATH=${quoted(libraries(root).LD_LIBRARY_PATH!)} exec ${prefix} ${quoted(root)}/usr/sbin/nft "$@"\n`;
  mkdirSync(outside);
  writeFileSync(join(machine.folder, 'bin/nft'), scriptOf(''), { mode: 0o755 });
  writeFileSync(join(outside, 'nft'), scriptOf(`nsenter --net --target ${await machine.pid()}`), { mode: 0o755 });
  return `${outside}:/usr/bin:/bin`;
}
