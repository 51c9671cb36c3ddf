import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatAddress } from '../../../src/base/net/address.ts';
import { list } from './calls.ts';

/** Writes a program `ip` that prints a neighbor table from a file, for the provider `neighbor`. */
export function writeNeighborTable(folder: string, count: number): void {
  const link = { ifname: 'br0', addr_info: [{ local: '100.64.0.1', prefixlen: 10, scope: 'global' }] };
  const neighbors = list(count, (n) => ({
    dst: formatAddress(4, BigInt(0x6440_0002 + n)),
    dev: 'br0',
    lladdr: `52:54:01${n.toString(16).padStart(6, '0').replaceAll(/../g, ':$&')}`,
    used: 1,
    confirmed: 1,
    updated: 1,
    probes: 1,
    state: ['REACHABLE'],
  }));
  writeFileSync(join(folder, 'ip.address'), JSON.stringify([link]));
  writeFileSync(join(folder, 'ip.neighbor'), JSON.stringify(neighbors));
  writeFileSync(join(folder, 'ip'), '#!/bin/sh\nexec cat "$0.$3"\n', { mode: 0o755 });
}
