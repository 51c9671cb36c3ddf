// The kernel's neighbor table, as ip-neighbour(8) reports it. Reading it needs no capability.
import { readFile } from 'node:fs/promises';
import { parseMac } from '../net/mac.ts';
import { type Iproute, SYSTEM_IPROUTE } from './iproute.ts';

const DEFAULT_GC_THRESH3 = 1024;
/** The states of an entry that was learned from the wire (RFC 4861, section 7.3.2). The others have failed, or were configured. */
const LEARNED: ReadonlySet<string> = new Set(['REACHABLE', 'STALE', 'DELAY', 'PROBE']);

/** An entry of the neighbor table. */
export interface Neighbor {
  readonly ip: string;
  readonly device: string;
  /** Undefined for an entry that has failed, or is still being resolved. */
  readonly mac: string | undefined;
  /** Whether the entry was learned from the wire, and not configured. */
  readonly isLearned: boolean;
  /** As in ip-neighbour(8), such as `REACHABLE`. */
  readonly state: string;
  /** Seconds since the neighbor last answered. The kernel backdates an entry by about a minute if it has only overheard the neighbor. */
  readonly age: number;
  /** Seconds since the kernel last updated the entry. */
  readonly unchangedFor: number;
}

interface ReportedNeighbor {
  readonly dst: string;
  readonly dev: string;
  readonly lladdr?: string;
  readonly state?: readonly string[];
  readonly confirmed?: number;
  readonly updated?: number;
}

/** Parses the output of `ip -json neighbor`. The times are 0 without `-statistics`. @throws Error if it is not a list in JSON */
export function parseNeighbors(json: string): Neighbor[] {
  return (JSON.parse(json) as ReportedNeighbor[]).map(
    ({ dst, dev, lladdr = '', state: [state = 'NONE'] = [], confirmed = 0, updated = 0 }) => ({
      ip: dst,
      device: dev,
      mac: parseMac(lladdr),
      isLearned: LEARNED.has(state),
      state,
      age: confirmed,
      unchangedFor: updated,
    }),
  );
}

/** All entries of both families, including the failed ones. Only a learned entry has a MAC. @throws Error if `ip` fails */
export async function readNeighbors(): Promise<Neighbor[]> {
  const json = await SYSTEM_IPROUTE.run('ip', '-json', '-statistics', 'neighbor', 'show', 'nud', 'all');
  return parseNeighbors(json).map((each) => (each.isLearned ? each : { ...each, mac: undefined }));
}

/** The IPv4 addresses that this host has recently seen on a link, and those that were entered for it. */
export async function readRecentNeighbors(programs: Iproute, link: string): Promise<{ ip: string; mac: string }[]> {
  const neighbors = parseNeighbors(await programs.run('ip', '-json', '-4', 'neighbor'));
  return neighbors.flatMap(({ ip, device, mac }) => (device === link && mac ? [{ ip, mac }] : []));
}

/** Removes a learned entry from the neighbor table. Unlike reading, it needs CAP_NET_ADMIN. @throws as {@link readNeighbors} */
export async function forgetNeighbor(ip: string, device: string): Promise<void> {
  await SYSTEM_IPROUTE.run('ip', 'neighbor', 'flush', 'to', ip, 'dev', device);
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
