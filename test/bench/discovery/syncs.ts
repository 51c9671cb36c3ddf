import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from '../../../src/client/client.ts';
import { until } from '../../support/until.ts';
import { cpuMicroseconds } from '../machine.ts';
import type { Options } from '../options.ts';
import { MAX_REQUESTS, measureLoad, NETWORK, type Sample } from '../sample.ts';
import type { Servers } from '../servers.ts';

export const CONNECTIONS = 8;
export const REGIONS = 20;
export const SUBNETS = 50;

/** The settings of a fake site. Each of its regions has one network besides its subnets. */
export const siteOf = (accounts: number) => ({
  accounts: String(accounts),
  regions: String(REGIONS),
  subnets: String(SUBNETS),
});

export interface Synced {
  readonly seconds: number;
  /** Seconds of the server's CPU. */
  readonly cpu: number;
  /** The most resident memory of the server since its start; MB. */
  readonly peak: number;
  /** Added to the journal; kB. */
  readonly written: number;
  /** The longest hold of the event loop; milliseconds. */
  readonly hold: number;
}

/** Syncs a fake site into an empty server, and again when nothing has changed. */
export async function syncTwice(servers: Servers, accounts: number): Promise<readonly [first: Synced, second: Synced]> {
  const data = servers.makeFolder();
  const server = await servers.start('ippool', { pin: false, data, watched: true });
  const { providers } = new Client({ server: server.url });
  await providers.set({ name: 'bench', type: 'fake', settings: siteOf(accounts), interval_seconds: 0 });
  const journals = new Map<string, number>();
  /** Bytes of all journals so far, also of those that a compaction has removed. */
  const written = () => {
    for (const name of readdirSync(data).filter((each) => /^journal-\d+\.jsonl$/.test(each))) {
      journals.set(name, statSync(join(data, name), { throwIfNoEntry: false })?.size ?? journals.get(name) ?? 0);
    }
    return [...journals.values()].reduce((sum, bytes) => sum + bytes, 0);
  };
  const sync = async (expected: number): Promise<Synced> => {
    const before = written();
    const cpuBefore = cpuMicroseconds(server.pid);
    await server.longestHold();
    let last = await providers.sync('bench');
    const hasEnded = async () => {
      written();
      last = (await providers.syncs('bench'))[0] ?? last;
      return last.status !== 'running';
    };
    await until(hasEnded, { everyMs: 100, limitMs: Infinity });
    if (last.status !== 'succeeded' || last.counts.created !== expected) throw new Error(JSON.stringify(last));
    const peak = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${server.pid}/status`, 'utf8'))?.[1];
    return {
      seconds: (Date.parse(last.ended_at ?? '') - Date.parse(last.began_at)) / 1000,
      cpu: (cpuMicroseconds(server.pid) - cpuBefore) / 1e6,
      peak: (Number(peak) * 1024) / 1e6,
      written: (written() - before) / 1000,
      hold: await server.longestHold(),
    };
  };
  const both = [await sync(accounts * REGIONS * (SUBNETS + 1)), await sync(0)] as const;
  await server.stop();
  return both;
}

/** Allocates as fast as possible without a sync and during a first one, in the order ABBA, so that a trend cancels out. */
export async function allocateMeanwhile(servers: Servers, { seconds, warmUp, quick }: Options) {
  const server = await servers.start('ippool', { pin: true, args: ['--network', NETWORK] });
  const { providers } = new Client({ server: server.url });
  const load = await servers.startLoad();
  const alone = () => measureLoad(load, server, { connections: CONNECTIONS, seconds, requests: MAX_REQUESTS });
  const during = async (): Promise<Sample> => {
    await providers.set({ name: 'bench', type: 'fake', settings: siteOf(200), interval_seconds: 0 });
    await providers.sync('bench');
    const sample = await alone();
    const [last] = await providers.syncs('bench');
    if (last?.status !== 'running') throw new Error('The sync has ended before the measurement: lower --seconds');
    await providers.remove('bench');
    return sample;
  };
  try {
    if (quick) return { without: [await alone()], during: [await during()] };
    await measureLoad(load, server, warmUp);
    await during(); // so that its code is compiled, too
    const samples = { without: [await alone()], during: [await during(), await during()] };
    samples.without.push(await alone());
    return samples;
  } finally {
    load.disconnect();
    await server.stop();
  }
}
