import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { debianPlugins } from '../../../support/programs/cni.ts';
import { quoted } from '../../../support/programs/machine.ts';
import type { Command } from './loop.ts';
import { addressOf, type Product, SUBNET } from './product.ts';

const NETWORK = 'bench';
const PORT_MAPPING = { hostPort: 8080, containerPort: 80, protocol: 'tcp' };

export function startHostLocal(parent: { readonly folder: string }, held: number, kilobytes = 0): Promise<Product> {
  const dataDir = mkdtempSync(join(parent.folder, 'host-local-'));
  const config = writeConfig(dataDir, { type: 'host-local', dataDir, ranges: [[{ subnet: SUBNET }]] }, kilobytes);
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

/** Writes a network configuration in one line, as a runtime sends it, with `kilobytes` of port mappings. @returns its path */
export function writeConfig(folder: string, ipam: object, kilobytes: number): string {
  const length = Math.round((kilobytes * 1000) / `${JSON.stringify(PORT_MAPPING)},`.length);
  const runtimeConfig = { portMappings: Array.from({ length }, () => PORT_MAPPING) };
  const path = join(folder, 'config');
  writeFileSync(
    path,
    JSON.stringify({ cniVersion: '0.4.0', name: NETWORK, type: 'bridge', bridge: 'br0', ipam, runtimeConfig }),
  );
  return path;
}

/** Calls an IPAM plugin as a runtime does. */
export function cniAdd(plugin: string, config: string): Command {
  const variables = 'CNI_COMMAND=ADD CNI_NETNS=/unused CNI_IFNAME=eth0 CNI_PATH=/unused';
  return {
    line: (n) => `${variables} CNI_CONTAINERID=vm-${n} ${quoted(plugin)} <${quoted(config)}`,
    success: /"address": ?"10\.1\./g,
  };
}
