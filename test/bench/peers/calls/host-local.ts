import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { debianPlugins } from '../../../support/programs/cni.ts';
import { quoted } from '../../../support/programs/machine.ts';
import type { Command } from './loop.ts';
import { addressOf, type Product, SUBNET } from './product.ts';

const NETWORK = 'bench';

export function startHostLocal(parent: { readonly folder: string }, held: number): Promise<Product> {
  const dataDir = mkdtempSync(join(parent.folder, 'host-local-'));
  const config = join(dataDir, 'config');
  const ipam = { type: 'host-local', dataDir, ranges: [[{ subnet: SUBNET }]] };
  writeFileSync(config, JSON.stringify({ cniVersion: '0.4.0', name: NETWORK, type: 'bridge', bridge: 'br0', ipam }));
  const addresses = join(dataDir, NETWORK);
  mkdirSync(addresses);
  for (let n = 0; n < held; n++) writeFileSync(join(addresses, addressOf(n)), `vm-${n}\r\neth0`);
  if (held > 0) writeFileSync(join(addresses, 'last_reserved_ip.0'), addressOf(held - 1));
  const remove = (folder: string) => Promise.resolve(rmSync(folder, { recursive: true, force: true }));
  return Promise.resolve({
    ...cniAdd(join(debianPlugins(), 'host-local'), config),
    name: 'CNI host-local',
    note: 'host-local: an ADD chooses an address, and writes a file for it. It has no server, and reads all its files at each call.',
    empty: () => remove(addresses),
    stop: () => remove(dataDir),
  });
}

/** Calls an IPAM plugin as a runtime does. */
function cniAdd(plugin: string, config: string): Command {
  const variables = 'CNI_COMMAND=ADD CNI_NETNS=/unused CNI_IFNAME=eth0 CNI_PATH=/unused';
  return {
    line: (n) => `${variables} CNI_CONTAINERID=vm-${n} ${quoted(plugin)} <${quoted(config)}`,
    success: /"address": ?"10\.1\./g,
  };
}
