import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { makeCertificates } from '../support/programs/certificates.ts';
import { startEtcd } from '../support/programs/etcd.ts';
import { type Server, startServer } from '../support/server.ts';

export interface Monitored {
  readonly folder: string;
  /** Where metrics are: of a single node, of a node of a cluster, and of one with a certificate. */
  readonly urls: readonly string[];
  /** Sends some of each kind of request. */
  use(): Promise<void>;
  stop(): Promise<void>;
}

/** Services that together have every metric. */
export async function startMonitored(): Promise<Monitored> {
  const folder = mkdtempSync(join(tmpdir(), 'ippool-monitoring-'));
  const etcd = await startEtcd();
  const running: Server[] = [];
  const stop = async () => {
    await Promise.all(running.map((server) => server.stop()));
    await etcd.stop();
    rmSync(folder, { recursive: true, force: true });
  };
  const start = async (...args: string[]) => {
    const server = await startServer({ args });
    running.push(server);
    return server;
  };
  try {
    const { cert, key } = makeCertificates(folder);
    const secure = ['--memory', '--tls-cert', cert, '--tls-key', key, '--metrics-port', '0'];
    const [alone, node, secured] = await Promise.all([
      start('--data', join(folder, 'data'), '--limits', 'shared'),
      start('--etcd', etcd.endpoints.join(','), '--node-id', 'n1'),
      start(...secure),
    ]);
    const use = async () => {
      await Promise.all([send(alone), send(node)]);
    };
    await use();
    const port = /"metrics":"([^"]+)"/.exec(secured.stdout())?.[1] ?? '';
    return { folder, urls: [`${alone.url}/metrics`, `${node.url}/metrics`, port], use, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function send({ url }: Server): Promise<void> {
  const headers = { 'Content-Type': 'application/json' };
  for (const vm_id of ['a', 'b', 'a']) {
    await fetch(`${url}/api/v1/ip/allocate`, { method: 'POST', headers, body: JSON.stringify({ vm_id }) });
  }
  await fetch(`${url}/api/v1/ip/release/b`, { method: 'DELETE' });
  await fetch(`${url}/api/v1/ip/none`);
  await fetch(`${url}/api/v1/networks`);
}
