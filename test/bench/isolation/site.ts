import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { formatAddress } from '../../../src/net/address.ts';
import type { PoolEvent } from '../../../src/pool/events.ts';
import { Log } from '../../../src/store/journal/log.ts';
import type { OwnServer, Servers } from '../servers.ts';

/**
 * What a server holds, in addition to the network `default`, in which hooks allocate, and the empty container `spare`. Its
 * history begins 100 days ago, so that health checks and forecasts have something to say.
 */
export interface Site {
  /** Networks with the prefix length 24, named `net-N`, in the container `all`. */
  readonly networks: number;
  /** Allocations in each of them. The first has a MAC and a host name. */
  readonly each: number;
  /** Allocations in the network `large`, which is absent without any. */
  readonly large: number;
  /** Undefined: the default of Node.js. */
  readonly heapMiB?: number;
  /** Whether the journal is compacted after {@link BEFORE_COMPACTION} more bytes. Otherwise, it never is. */
  readonly compacts?: boolean;
  /** Another built checkout, whose ippool is started instead. */
  readonly build?: string | undefined;
}

export interface SiteServer extends OwnServer {
  readonly data: string;
  /** Kills the server, and starts another on its data. */
  restart(): Promise<SiteServer>;
}

const PROBE = fileURLToPath(new URL('probe.mjs', import.meta.url));
const HOOKS = '10.0.0.0/12';
const AGE_MS = 100 * 86_400_000;
/** Enough allocations for a warm-up. */
const BEFORE_COMPACTION = 64 * 1024;
const RECORDS_A_BATCH = 5000;

/** Starts a server with a site, and with probe.mjs. */
export async function startSite(servers: Servers, site: Site): Promise<SiteServer> {
  const { heapMiB, compacts, build } = site;
  const data = servers.makeFolder();
  const bytes = await writeJournal(data, site);
  const args = [
    '--network',
    HOOKS,
    '--netbox',
    '--ovn',
    '--compact-bytes',
    String(compacts ? bytes + BEFORE_COMPACTION : 2 ** 40),
  ];
  const nodeArgs = ['--expose-gc', ...(heapMiB === undefined ? [] : [`--max-old-space-size=${heapMiB}`])];
  const start = async (): Promise<SiteServer> => {
    const server = await servers.start('ippool', { args, pin: false, data, probe: PROBE, nodeArgs, build });
    return { ...server, data, restart: () => server.kill().then(start) };
  };
  return start();
}

/** @returns its size in bytes */
async function writeJournal(folder: string, site: Site): Promise<number> {
  const began = Date.now() - AGE_MS;
  const log = await Log.create(folder, 0, 0, new Date(began).toISOString());
  let batch: { events: PoolEvent[] }[] = [];
  for (const event of eventsOf(site, began)) {
    if (batch.push({ events: [event] }) < RECORDS_A_BATCH) continue;
    await log.append(batch);
    batch = [];
  }
  if (batch.length > 0) await log.append(batch);
  await log.close();
  return statSync(log.path).size;
}

function* eventsOf({ networks, each, large }: Site, began: number): Generator<PoolEvent> {
  const origin = { at: began, actor: 'bench', request_id: 'r' };
  const ip = (address: number) => formatAddress(4, BigInt(address));
  const baseOf = (n: number) => 0x4000_0000 + n * 256;
  const added = (network: string, base: number, prefixLength: number): PoolEvent => {
    const shape = { cidr: `${ip(base)}/${prefixLength}`, gateway: ip(base + 1), excluded: [] };
    return { type: 'network_added', network, ...shape, strategy: 'round-robin', ...origin };
  };
  const allocated = (network: string, base: number, n: number) =>
    ({ type: 'ip_allocated', network, ip: ip(base + 2 + n), vm_id: `${network}-vm-${n}`, nic: '', ...origin }) as const;
  const named = (n: number) => ({
    hostname: `host-${n}`,
    mac: `52:54:00${n.toString(16).padStart(6, '0').replaceAll(/../g, ':$&')}`,
  });

  yield added('default', 0x0a00_0000, 12);
  yield { type: 'container_added', network: 'spare', name: 'spare', cidr: '11.0.0.0/8', ...origin };
  yield { type: 'container_added', network: 'all', name: 'all', cidr: '64.0.0.0/4', ...origin };
  if (large > 0) yield added('large', 0x0a40_0000, 10);
  for (let n = 0; n < networks; n++) yield added(`net-${n}`, baseOf(n), 24);
  // In the lower half, so that the network can be split.
  for (let n = 0; n < large; n++) yield allocated('large', 0x0a40_0000, n);
  for (let round = 0; round < each; round++) {
    origin.at = began + Math.floor((AGE_MS * round) / each);
    for (let n = 0; n < networks; n++)
      yield { ...allocated(`net-${n}`, baseOf(n), round), ...(round === 0 && named(n)) };
  }
}
