import { constants, existsSync, type StatsFs } from 'node:fs';
import { open, readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
import type { AgentSettings } from '../../features/hypervisors/agent/settings.ts';
import type { Config } from '../../config/config.ts';
import { sizeText } from '../output/size.ts';
import { type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';

const GB = 1e9;
const SCARCE_INODES = 1000;
/** Opens a file without a name (see open(2)), which leaves nothing behind, even after a kill. The octal constant holds on x86 and Arm. */
const O_TMPFILE = 0o20000000 | constants.O_DIRECTORY;
const SYNCS = 20;
const BYTES = 4096;
/** The median sync time above which doctor warns. An SSD needs 0.1 ms with a capacitor and 1 to 5 ms without, and a hard disk 10 ms. */
const SLOW_MS = 15;

/** Checks each file system that has a server's journal, a node's etcd member, or the files of an agent. */
export async function checkDisks(config: Config, agent: AgentSettings | undefined): Promise<Diagnosis[]> {
  const { member, memory, etcd, postgres, data } = config;
  const dataDir = member?.file.data_dir ?? (memory || (etcd ?? postgres) !== undefined ? undefined : data);
  const agentDirs = agent ? [agent.state_dir, ...agent.bindings.map(({ dnsmasq }) => dnsmasq)] : [];
  const devices = new Set<number>();
  const findings: Diagnosis[] = [];
  for (const dir of [dataDir, ...agentDirs]) {
    if (dir === undefined || !existsSync(dir)) continue;
    const { dev } = await stat(dir);
    if (devices.has(dev)) continue;
    devices.add(dev);
    findings.push(...(await (dir === dataDir ? checkSpace(dir, member !== undefined) : checkAgentSpace(dir))));
  }
  return findings;
}

/** An agent's files are small, so a small file system is in order until it is nearly full. */
async function checkAgentSpace(dir: string): Promise<Diagnosis[]> {
  const stats = await statfs(dir);
  const free = stats.bavail * stats.bsize;
  const total = stats.blocks * stats.bsize;
  if (total === 0) return [];
  const text = `${sizeText(free)} free (${Math.floor((100 * free) / total)} %) for ${dir}`;
  const remedy = 'free space, or enlarge the volume: without space, no new VM can start on this host';
  return [
    free < Math.min(GB / 10, total / 50)
      ? problem('Free space', text, remedy)
      : free < Math.min(GB / 2, total / 10)
        ? warning('Free space', text, remedy)
        : ok('Free space', text),
    ...checkInodes(stats),
  ];
}

/** Checks that there is enough free space for the next compaction, and enough free inodes. */
export async function checkSpace(dir: string, hasSubfolders = false): Promise<Diagnosis[]> {
  const stats = await statfs(dir);
  const free = stats.bavail * stats.bsize;
  const total = stats.blocks * stats.bsize;
  const used = await sizeOf(dir, hasSubfolders);
  const text = `${sizeText(free)} free (${Math.floor((100 * free) / total)} %), ${sizeText(used)} used by ippool`;
  const remedy = 'free space, or enlarge the volume: without space, ippool refuses all changes';
  return [
    // Require room for a second copy of the data, because a compaction writes a new generation before it deletes the oldest.
    free < used + GB / 10
      ? problem('Free space', text, remedy)
      : free < 3 * used + GB / 2
        ? warning('Free space', text, remedy)
        : ok('Free space', text),
    ...checkInodes(stats),
  ];
}

function checkInodes({ files, ffree }: StatsFs): Diagnosis[] {
  if (files === 0 || ffree >= SCARCE_INODES) return [];
  const remedy = 'delete unneeded files: without free inodes, no file can be created';
  return [problem('Inodes', `${ffree} free of ${files}`, remedy)];
}

async function sizeOf(dir: string, recursive: boolean): Promise<number> {
  const sizes = (await readdir(dir, { recursive })).map((name) =>
    stat(join(dir, name)).then(
      ({ size }) => size,
      () => 0,
    ),
  );
  return (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
}

/** Measures the time of a durable write, which every change waits for. @param clock returns the time in milliseconds */
export async function checkSync(dir: string, clock: () => number): Promise<Diagnosis> {
  const about = 'Sync time';
  try {
    const file = await open(dir, O_TMPFILE | constants.O_RDWR | constants.O_DSYNC, 0o600);
    try {
      const times: number[] = [];
      for (let n = 0; n < SYNCS; n++) {
        const began = clock();
        await file.write(Buffer.alloc(BYTES, 1), 0, BYTES, n * BYTES);
        times.push(clock() - began);
      }
      times.sort((a, b) => a - b);
      const median = times[SYNCS / 2] ?? 0;
      const slowest = times.at(-1) ?? 0;
      const text = `${median.toFixed(1)} ms, at most ${slowest.toFixed(1)} ms`;
      const remedy = 'use a faster disk, or find out what else writes to it: every change waits for a sync';
      return median > SLOW_MS ? warning(about, text, remedy) : ok(about, text);
    } finally {
      await file.close();
    }
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    const isForbidden = code === 'EACCES' || code === 'EPERM';
    const remedy = isForbidden ? 'run ippool doctor as the owner of the data folder, or as root' : undefined;
    return unknown(about, `it cannot be measured here (${code})`, remedy);
  }
}
