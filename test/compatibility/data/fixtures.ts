import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { etcdBinary } from '../../support/programs/etcd-binary.ts';
import type { EtcdGateway } from '../../support/programs/etcd-gateway.ts';
import type { Answers } from './scenario.ts';

export const FOLDER = fileURLToPath(new URL('.', import.meta.url));

/** The fixtures are older than any usual retention. */
export const RETENTION_DAYS = '36500';
export const KEEP_HISTORY = ['--audit-retention', RETENTION_DAYS];

/** The release that keeps a key for each address in etcd. */
export const LEGACY = 'fixture-v0.1.0-8af07f08';

export type StoreKind = 'folder' | 'etcd' | 'node' | 'postgres';

/** What a release answered before it stopped. */
export interface Recorded {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly answers: Answers;
}

export function releases(): string[] {
  return readdirSync(FOLDER).filter((name) => name.startsWith('fixture-v'));
}

export function recordedOf(release: string, kind: StoreKind): Recorded {
  const recorded = JSON.parse(unzipped(release, `${kind}.answers.json.gz`)) as Recorded;
  if (release === 'fixture-v0.3.0-82748a21') countStaticGuest(recorded.answers);
  return recorded;
}

/** That release counted the static address of a Proxmox guest as available, although no VM could get it. */
function countStaticGuest(answers: Answers): void {
  const [, stats] = Object.entries(answers).find(
    ([path, { cidr }]) => path.endsWith('/stats') && cidr === '10.11.0.0/23',
  )!;
  Object.assign(stats, { allocated_ips: 2, available_ips: 250, utilization_percent: (2 / 252) * 100 });
}

export function unzipped(release: string, file: string): string {
  return gunzipSync(readFileSync(join(FOLDER, release, file))).toString();
}

/** The keys below the prefix with their values, the least recently changed first. */
export function etcdKeysOf(release: string): [key: string, value: string][] {
  return JSON.parse(unzipped(release, 'etcd.json.gz')) as [string, string][];
}

/** Puts keys one by one, because their revisions are their order. */
export async function putKeys(gateway: EtcdGateway, prefix: string, keys: readonly [string, string][]): Promise<void> {
  for (const [key, value] of keys) await gateway.change([{ put: [prefix + key, value] }]);
}

export function unpack(release: string, file: string, dir: string): void {
  execFileSync('tar', ['--extract', '--no-same-owner', '--file', join(FOLDER, release, file), '--directory', dir]);
}

/** Moves a node to a folder and a port. Returns the flags with which it serves. */
export function placeNode(dir: string, port: number): string[] {
  const path = join(dir, 'cluster.json');
  const raft_addr = `127.0.0.1:${port}`;
  const file = JSON.parse(readFileSync(path, 'utf8')) as object;
  writeFileSync(path, JSON.stringify({ ...file, data_dir: dir, raft_addr, initial_members: { 1: raft_addr } }));
  return ['--cluster', '--config', path, '--etcd-binary', etcdBinary()];
}

/** An environment in which the clock of a process starts at a time, so that no lease or cool-down of a fixture has ended. */
export function clockAt(at: number): Record<string, string> {
  const script = `const { now } = Date, shift = ${at - Date.now()}; Date.now = () => now() + shift;`;
  return { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(script)}` };
}

/** Like {@link clockAt}, for this process until `work` has ended. */
export async function withClockAt(at: number, work: () => Promise<void>): Promise<void> {
  const { now } = Date;
  const shift = at - Date.now();
  Date.now = () => now() + shift;
  try {
    await work();
  } finally {
    Date.now = now;
  }
}
