// What the kernel knows about the devices on this host's segments. Reading it needs no capability.
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { parseMac } from '../net/mac.ts';

const DEFAULT_GC_THRESH3 = 1024;
const RUN = { env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' }, timeout: 20_000, maxBuffer: 64 * 2 ** 20 } as const;
/** The states of an entry that was learned from the wire (RFC 4861, section 7.3.2). The others have failed, or were configured. */
const LEARNED: ReadonlySet<string> = new Set(['REACHABLE', 'STALE', 'DELAY', 'PROBE']);
/** Proxmox VE connects a container, or a guest behind its firewall, with a veth instead of a tap. */
const PROXMOX_PORT = /^(?:fwpr\d+p|veth\d+i)\d+$/;

/** An entry of the neighbor table. */
export interface Neighbor {
  readonly ip: string;
  readonly device: string;
  /** Undefined unless the entry was learned from the wire. */
  readonly mac: string | undefined;
  /** As in ip-neighbour(8), such as `REACHABLE`. */
  readonly state: string;
  /** Seconds since the neighbor last answered. The kernel backdates an entry by about a minute if it has only overheard the neighbor. */
  readonly age: number;
}

/** All entries of both families, including the failed ones. @throws Error if `ip` fails */
export async function readNeighbors(): Promise<Neighbor[]> {
  type Row = { dst: string; dev: string; lladdr?: string; state?: string[]; confirmed?: number };
  const rows = await list<Row>('ip', '-statistics', 'neighbor', 'show', 'nud', 'all');
  return rows.map(({ dst, dev, lladdr = '', state: [state = 'NONE'] = [], confirmed = 0 }) => ({
    ip: dst,
    device: dev,
    mac: LEARNED.has(state) ? parseMac(lladdr) : undefined,
    state,
    age: confirmed,
  }));
}

/** Removes a learned entry from the neighbor table. Unlike reading, it needs CAP_NET_ADMIN. @throws as {@link readNeighbors} */
export async function forgetNeighbor(ip: string, device: string): Promise<void> {
  await run('ip', 'neighbor', 'flush', 'to', ip, 'dev', device);
}

/**
 * Returns how many entries can be added to a neighbor table while it stays below half of `gc_thresh3`. When the table is full, the host's
 * own packets are dropped. All network namespaces share the table, but only the initial namespace can read its size and limit.
 */
export async function readRoom(family: 4 | 6, neighbors: readonly Neighbor[]): Promise<number> {
  const read = (path: string) => readFile(path, 'latin1').catch(() => '');
  const limit = Number(await read(`/proc/sys/net/ipv${family}/neigh/default/gc_thresh3`)) || DEFAULT_GC_THRESH3;
  // After a heading, each line begins with the number of entries, in hexadecimal.
  const [, line = '0'] = (await read(`/proc/net/stat/${family === 4 ? 'arp' : 'ndisc'}_cache`)).split('\n');
  const visible = neighbors.filter(({ ip }) => ip.includes(':') === (family === 6)).length;
  // Fill only 45 %, which leaves some room below the half for entries that other programs add meanwhile.
  return Math.max(0, Math.floor(limit * 0.45) - Math.max(visible, Number.parseInt(line, 16) || 0));
}

interface Link {
  readonly name: string;
  readonly mac: string | undefined;
  readonly isOfGuest: boolean;
}

/** The network interfaces. @throws as {@link readNeighbors} */
export async function readLinks(): Promise<Link[]> {
  type Row = { ifname: string; address?: string; linkinfo?: { info_kind?: string } };
  return (await list<Row>('ip', '-details', 'link', 'show')).map(({ ifname, address = '', linkinfo }) => ({
    name: ifname,
    mac: parseMac(address),
    isOfGuest: linkinfo?.info_kind === 'tun' || PROXMOX_PORT.test(ifname),
  }));
}

/** The MACs that bridges have learned on the ports of local guests. @throws as {@link readNeighbors} */
export async function readGuestPorts(links: readonly Link[]): Promise<{ mac: string; bridge: string }[]> {
  const ports = new Set(links.filter(({ isOfGuest }) => isOfGuest).map(({ name }) => name));
  if (ports.size === 0) return [];
  type Row = { mac: string; ifname: string; master?: string; state?: string };
  return (await list<Row>('bridge', 'fdb', 'show')).flatMap(({ mac: text, ifname, master, state }) => {
    // A permanent entry is the host's own end of the port.
    const mac = ports.has(ifname) && state !== 'permanent' ? parseMac(text) : undefined;
    return mac === undefined || master === undefined ? [] : [{ mac, bridge: master }];
  });
}

async function list<Row>(program: string, ...args: string[]): Promise<Row[]> {
  return JSON.parse(await run(program, '-json', ...args)) as Row[];
}

async function run(program: string, ...args: string[]): Promise<string> {
  try {
    return (await promisify(execFile)(program, args, RUN)).stdout;
  } catch (cause) {
    const reason = (cause as Error).message.trim();
    throw new Error(`Cannot run ${program} (${reason}): check that iproute2 is installed`, { cause });
  }
}
