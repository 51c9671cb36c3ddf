// The metrics of real scrapes. A label appears only in a sample, so the servers are brought into a state in which every metric has one.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeCertificates } from '../../support/programs/certificates.ts';
import { startEtcd } from '../../support/programs/etcd.ts';
import type { Server } from '../../support/server.ts';
import { until } from '../../support/until.ts';
import { call, fill } from '../data/scenario.ts';
import { withServer } from './checkout.ts';

interface Metric {
  readonly type: string;
  /** Names, and `name=value` for the labels in {@link KEYWORD_LABELS}. Undefined for a metric without a sample. */
  labels?: string[];
}

/** The labels whose values ippool chooses, and by which queries select. The values of the others are users' data. */
const KEYWORD_LABELS = ['blocked', 'certificate', 'default', 'family', 'kind', 'outcome', 'reason', 'state', 'store'];
const FORECAST = 'ippool_network_full_timestamp_seconds';
/** A forecast needs two weeks of history. */
const DAYS = 16;
/** Starts the clock of a server in the past. Each line on its standard input moves the clock by one day, and is echoed. */
const CLOCK = `const { now } = Date;
  let days = ${DAYS};
  Date.now = () => now() - days * 86400000;
  process.stdin.on('data', (line) => { days--; process.stderr.write(line); });`;

/** The type and the labels of each metric of a built checkout. It needs etcd and openssl. */
export async function metricsOf(root: string): Promise<Record<string, Metric>> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-metrics-'));
  try {
    return parseMetrics((await scrapeBusyServer(root, folder)) + (await scrapeNode(root, folder)));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function parseMetrics(text: string): Record<string, Metric> {
  const metrics: Record<string, Metric> = {};
  for (const [, name = '', type = ''] of text.matchAll(/^# TYPE (ippool_\w+) (\w+)$/gm)) metrics[name] = { type };

  for (const [, name = '', pairs = ''] of text.matchAll(/^(ippool_\w+)(?:\{(.*)\})? /gm)) {
    const metric = metrics[name] ?? metrics[name.replace(/_(?:bucket|sum|count)$/, '')]!;
    const labels = new Set(metric.labels);
    for (const [, label = '', value] of pairs.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)) {
      labels.add(KEYWORD_LABELS.includes(label) ? `${label}=${value}` : label);
    }
    metric.labels = [...labels].sort();
  }
  return metrics;
}

async function scrapeBusyServer(root: string, folder: string): Promise<string> {
  // A zone has its metrics even if no update succeeds.
  const dns = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(dns, 'listening');
  writeFileSync(join(folder, 'dns.key'), 'key ippool { algorithm hmac-sha256; secret "dGVzdA=="; };', { mode: 0o600 });
  const args = [
    '--data',
    join(folder, 'data'),
    `--dns-server=127.0.0.1:${(dns.address() as AddressInfo).port}`,
    `--dns-key-file=${join(folder, 'dns.key')}`,
    '--dns-zones=vm.test',
    '--dns-owner=lab',
  ];
  const env = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(CLOCK)}` };

  const scrapeAfterUse = async (server: Server) => {
    await growNetwork(server);
    await fill(server.url);
    await addProvider(server.url);
    // The first scrape only starts the forecast.
    return until('a scrape has the forecast', async () => {
      const text = await scrape(`${server.url}/metrics`);
      return text.includes(`\n${FORECAST}{`) && text;
    });
  };
  return withServer(root, args, scrapeAfterUse, env).finally(() => dns.close());
}

/** Fills most of a network, day by day, until the server's clock has reached the present. */
async function growNetwork({ url, child }: Server): Promise<void> {
  const pools = [{ name: 'vip', range: '10.20.0.60-10.20.0.62' }];
  await change(url, '/networks', { name: 'growing', cidr: '10.20.0.0/26', pools });
  for (let day = 1; day <= DAYS; day++) {
    await change(url, '/allocations', { network: 'growing', count: 3 });
    child.stdin.write('next day\n');
    await once(child.stderr, 'data');
  }
}

/** Adds a provider that has drift and a proposal. */
async function addProvider(url: string): Promise<void> {
  await change(url, '/providers', { name: 'lab', type: 'fake', settings: { subnets: '3' } });
  await change(url, '/providers/lab/sync');
  const subnet = await until('the provider has a subnet', async () => {
    const { body } = await call(url, 'GET', '/discovery/resources?kind=subnet');
    return Array.isArray(body) && body[0];
  });
  await change(url, '/proposals', {
    observation: subnet.key,
    kind: 'tag_subnet',
    tags: { team: 'web' },
    dry_run: false,
  });
  await call(url, 'GET', '/drift');
}

async function scrapeNode(root: string, folder: string): Promise<string> {
  const { cert, key } = makeCertificates(folder);
  const etcd = await startEtcd();
  const args = ['--etcd', etcd.endpoints.join(), '--tls-cert', cert, '--tls-key', key, '--metrics-port', '0'];
  const scrapeMetricsPort = (server: Server) => scrape(/"metrics":"([^"]+)"/.exec(server.stdout())![1]!);
  return withServer(root, args, scrapeMetricsPort).finally(() => etcd.stop());
}

async function change(url: string, path: string, request?: object): Promise<void> {
  const { status, body } = await call(url, 'POST', path, request);
  assert.ok(status < 300, `POST ${path}: ${JSON.stringify(body)}`);
}

async function scrape(url: string): Promise<string> {
  return (await fetch(url)).text();
}
