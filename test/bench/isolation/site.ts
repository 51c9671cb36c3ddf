import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { formatAddress } from '../../../src/base/net/address.ts';
import type { PoolEvent } from '../../../src/core/pool/events/events.ts';
import { JournalLog } from '../../../src/core/store/journal/log.ts';
import type { InstallationEvent } from '../../../src/core/installation/events.ts';
import { MAX_FAILED } from '../../../src/core/installation/state.ts';
import { Door } from '../connection.ts';
import type { OwnServer, Servers } from '../servers.ts';
import { startIssuer, startReceiver } from './loopback.ts';
import { writeNeighborTable } from './neighbors.ts';

/**
 * What a server holds, in addition to the network `default`, in which hooks allocate, and the empty container `spare`. Its
 * history begins 100 days ago, so that health checks and forecasts have something to say.
 */
export interface Site {
  /** Networks with the prefix length 24, named `net-N`, in the container `all`. */
  readonly networks: number;
  /** Allocations in each of them. The first has a MAC and a host name. */
  readonly each: number;
  /** Allocations in the network `large`, which is absent without any. The neighbor table has half as many entries. */
  readonly large: number;
  /** Undefined: the default of Node.js. */
  readonly heapMiB?: number;
  /** Whether the journal is compacted after {@link BEFORE_COMPACTION} more bytes. Otherwise, it never is. */
  readonly compacts?: boolean;
  /** Whether it requires a token, lets users sign in, and has the webhook `failing` with the most undelivered events. */
  readonly isComplete?: boolean;
  /** Another built checkout, whose ippool is started instead. */
  readonly build?: string | undefined;
}

export interface SiteServer extends OwnServer {
  readonly data: string;
  /** The access token of a signed-in user. */
  readonly userToken?: string;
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
  const { heapMiB, compacts, build, isComplete } = site;
  const data = servers.makeFolder();
  const issuer = isComplete ? await startIssuer() : undefined;
  const bytes = await writeJournal(data, site, isComplete ? await startReceiver() : undefined);
  const tokens = issuer && { token: randomUUID(), userToken: await issuer.tokenOf('reviewer') };
  const args = [
    '--network',
    HOOKS,
    '--netbox',
    '--ovn',
    '--webhook-allow',
    '127.0.0.1',
    '--compact-bytes',
    String(compacts ? bytes + BEFORE_COMPACTION : 2 ** 40),
    ...(issuer?.args ?? []),
  ];
  const nodeArgs = ['--expose-gc', ...(heapMiB === undefined ? [] : [`--max-old-space-size=${heapMiB}`])];
  const programs = servers.makeFolder();
  writeNeighborTable(programs, Math.ceil(site.large / 2));
  const env = { PATH: `${programs}:${process.env.PATH}` };
  const start = async (): Promise<SiteServer> => {
    const server = await servers.start('ippool', { args, pin: false, data, probe: PROBE, nodeArgs, env, build });
    return { ...server, ...tokens, data, restart: () => server.kill().then(start) };
  };
  const server = await start();
  if (issuer) {
    const door = new Door({ ...server, token: await issuer.tokenOf('admin') });
    await door.post('/tokens', { name: 'site', role: 'admin', secret: server.token });
    door.close();
  }
  return server;
}

/** @param receiver the URL of the webhook `failing` @returns the size in bytes */
async function writeJournal(folder: string, site: Site, receiver?: string): Promise<number> {
  const began = Date.now() - AGE_MS;
  const log = await JournalLog.create(folder, 0, 0, new Date(began).toISOString());
  let batch: { events: (PoolEvent | InstallationEvent)[] }[] = [];
  let count = 0;
  for (const event of eventsOf(site, began)) {
    count++;
    if (batch.push({ events: [event] }) < RECORDS_A_BATCH) continue;
    await log.append(batch);
    batch = [];
  }
  if (receiver !== undefined) batch.push(...failuresOf(receiver, count).map((event) => ({ events: [event] })));
  if (batch.length > 0) await log.append(batch);
  await log.close();
  return statSync(log.path).size;
}

/** A webhook that is paused, because its receiver was gone. @param count of the earlier events, some of which it has missed */
function failuresOf(url: string, count: number): InstallationEvent[] {
  const webhook = 'failing';
  const at = Date.now();
  const length = Math.min(MAX_FAILED, Math.ceil(count / 100));
  const origin = { at, actor: 'bench', request_id: 'r' };
  const secret = `whsec_${btoa(randomUUID())}`;
  return [
    { type: 'webhook_added', webhook, url, secret, after: String(count), ...origin },
    ...Array.from({ length }, (_, n): InstallationEvent => {
      return { type: 'webhook_failed', at, webhook, event: String(1 + n * Math.floor(count / length)), gone: true };
    }),
  ];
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
    for (let n = 0; n < networks; n++) {
      yield { ...allocated(`net-${n}`, baseOf(n), round), ...(round === 0 && named(n)) };
    }
  }
}
