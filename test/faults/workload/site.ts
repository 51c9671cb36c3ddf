import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { Config } from '../../../src/config/config.ts';
import { ramdir } from '../../support/ramdir.ts';
import { type IdentityProvider, startIdentityProvider } from './users.ts';

export const STORES = ['journal', 'postgres', 'etcd'] as const;
export type StoreName = (typeof STORES)[number];

const CLUSTER_NODES = ['node-1', 'node-2', 'node-3'];

/** What the runs of one process share: a store, and the servers that the service may call. All of them listen on loopback. */
export interface Site {
  readonly store: StoreName;
  /** The URL of a server that accepts every request. */
  readonly receiver: string;
  /** Returns the settings of each node of a new, empty service. */
  newNodes(): Partial<Config>[];
  /** Starts the identity provider at the first call. */
  identityProvider(): Promise<IdentityProvider>;
  close(): Promise<void>;
}

export async function openSite(store: StoreName): Promise<Site> {
  const { nodesOf, stop } = await { journal, postgres, etcd }[store]();
  const receiver = createServer((request, response) => request.resume().on('end', () => response.end()));
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`;
  let provider: IdentityProvider | undefined;
  let runs = 0;
  return {
    store,
    receiver: url,
    newNodes: () => nodesOf(`run${++runs}`),
    identityProvider: async () => (provider ??= await startIdentityProvider(url)),
    close: async () => {
      provider?.stop();
      receiver.closeAllConnections();
      receiver.close();
      await stop();
    },
  };
}

interface Store {
  nodesOf(run: string): Partial<Config>[];
  stop(): unknown;
}

function journal(): Store {
  const folder = mkdtempSync(join(ramdir(), 'ippool-workload-'));
  const stop = () => rmSync(folder, { recursive: true, force: true });
  const nodesOf = (run: string) => {
    stop(); // only the data of the current run is kept
    return [{ data: join(folder, run) }];
  };
  return { nodesOf, stop };
}

async function postgres(): Promise<Store> {
  const server = await (await import('../../support/programs/postgres.ts')).Postgres.start();
  return {
    nodesOf: (run) => CLUSTER_NODES.map((nodeId) => ({ nodeId, postgres: server.url, postgresSchema: run })),
    stop: () => server.stop(),
  };
}

async function etcd(): Promise<Store> {
  const server = await (await import('../../support/programs/etcd.ts')).startEtcd();
  return {
    nodesOf: (run) => CLUSTER_NODES.map((nodeId) => ({ nodeId, etcd: server.endpoints, etcdPrefix: `/${run}/` })),
    stop: () => server.stop(),
  };
}
