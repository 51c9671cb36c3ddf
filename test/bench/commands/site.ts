// A site with dual stack, 200 networks with DNS domains, and 100 VMs on each host.
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { untilIdle } from './idle.ts';
import type { Servers } from '../servers.ts';
import { Wire } from '../wire.ts';

const SEGMENTS = 100;
const VMS_ON_HOST = 100;
const VMS_IN_REQUEST = 1000;
const TIMEOUT_MS = 300_000;
const ROLES = ['web', 'db', 'cache', 'build', 'mail', 'worker', 'proxy'];

export interface SiteVm {
  readonly vm_id: string;
  readonly hostname: string;
  readonly host: string;
  readonly mac: string;
  readonly segment: number;
  readonly ip: string;
}

/** Neighboring VMs differ in their network, role, and host. */
export function siteVmOf(index: number, vms: number): SiteVm {
  const digest = createHash('sha256').update(String(index)).digest('hex');
  const segment = index % SEGMENTS;
  const offset = 2 + Math.floor(index / SEGMENTS);
  const hosts = Math.ceil(vms / VMS_ON_HOST);
  return {
    vm_id: digest.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5'),
    hostname: `${ROLES[index % ROLES.length] ?? ''}-${index}`,
    host: `hv${Number.parseInt(digest.slice(-6), 16) % hosts}`,
    mac: (0x525400000000 + index).toString(16).replaceAll(/..(?!$)/g, '$&:'),
    segment,
    ip: `10.${segment}.${offset >> 8}.${offset & 255}`,
  };
}

/**
 * Returns the data folder of a site, and generates it unless `parent` has it already.
 *
 * @param build the oldest build that will open the folder; undefined for this one
 */
export async function siteFolderOf(
  servers: Servers,
  parent: string,
  vms: number,
  build: string | undefined,
): Promise<string> {
  const folder = join(parent, `site-${vms}`);
  if (existsSync(folder)) return folder;

  const data = servers.makeFolder();
  const server = await servers.start('ippool', { data, build, pin: false });
  const wire = await Wire.open(new URL(server.url), TIMEOUT_MS);
  try {
    await fill(wire, vms);
  } finally {
    wire.close();
  }
  await untilIdle(server.pid);
  await server.end();

  mkdirSync(parent, { recursive: true });
  cpSync(data, `${folder}.tmp`, { recursive: true });
  renameSync(`${folder}.tmp`, folder);
  return folder;
}

/** Adds a VM to a running site, so that the next question cannot be answered from the previous one. */
export async function changeSite(url: string, number: number, vms: number): Promise<void> {
  const { segment, host } = siteVmOf(number % vms, vms);
  const vm = { vm_id: `added-${number}`, hostname: `added-${number}`, host };
  const wire = await Wire.open(new URL(url), TIMEOUT_MS);
  try {
    await post(wire, '/allocations', { ...vm, network: `v4-${segment}` });
  } finally {
    wire.close();
  }
}

async function fill(wire: Wire, vms: number): Promise<void> {
  for (let segment = 0; segment < Math.min(SEGMENTS, vms); segment++) {
    const domain = `team${segment % 10}.example.com`;
    await post(wire, '/networks', { name: `v4-${segment}`, cidr: `10.${segment}.0.0/16`, domain });
    await post(wire, '/networks', { name: `v6-${segment}`, cidr: `fd00:${segment + 1}::/64`, domain });
  }

  for (let first = 0; first < vms; first += VMS_IN_REQUEST) {
    const some = Array.from({ length: Math.min(VMS_IN_REQUEST, vms - first) }, (_, n) => siteVmOf(first + n, vms));
    const requests = some.flatMap(({ segment, ip, ...vm }) => [
      { ...vm, network: `v4-${segment}`, ip },
      { ...vm, network: `v6-${segment}` },
    ]);
    await post(wire, '/allocations/bulk', { requests });
  }
}

async function post(wire: Wire, path: string, body: object): Promise<void> {
  const { status, text } = await wire.ask('POST', path, body);
  if (status >= 300 || /"failed":[1-9]/.test(text)) throw new Error(`POST ${path} failed: ${text.slice(0, 500)}`);
}
