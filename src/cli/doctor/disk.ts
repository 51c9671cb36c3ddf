import { constants, existsSync } from 'node:fs';
import { open, readdir, stat, statfs } from 'node:fs/promises';
import { join } from 'node:path';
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

/** Checks the space in the folder of a server's journal, or of a node's etcd member. Returns nothing if the data is elsewhere. */
export async function checkDataSpace({ member, memory, etcd, postgres, data }: Config): Promise<Diagnosis[]> {
  const dir = member?.file.data_dir ?? (memory || (etcd ?? postgres) !== undefined ? undefined : data);
  return dir !== undefined && existsSync(dir) ? checkSpace(dir, member !== undefined) : [];
}

/** Checks that there is enough free space for the next compaction, and enough free inodes. */
export async function checkSpace(dir: string, hasSubfolders = false): Promise<Diagnosis[]> {
  const { bsize, bavail, blocks, files, ffree } = await statfs(dir);
  const [free, total] = [bavail * bsize, blocks * bsize];
  const used = await sizeOf(dir, hasSubfolders);
  const text = `${sizeText(free)} free (${Math.floor((100 * free) / total)} %), ${sizeText(used)} used by ippool`;
  const remedy = 'free space, or enlarge the volume: without space, ippool refuses all changes';
  const findings = [
    // Require room for a second copy of the data, because a compaction writes a new generation before it deletes the oldest.
    free < used + GB / 10
      ? problem('Free space', text, remedy)
      : free < 3 * used + GB / 2
        ? warning('Free space', text, remedy)
        : ok('Free space', text),
  ];
  if (files > 0 && ffree < SCARCE_INODES)
    findings.push(
      problem(
        'Inodes',
        `${ffree} free of ${files}`,
        'delete unneeded files: without free inodes, no file can be created',
      ),
    );
  return findings;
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
      const [median = 0, slowest = 0] = [times[SYNCS / 2], times.at(-1)];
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
