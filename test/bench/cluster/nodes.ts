import { REAL_LIMITS_ENV } from '../../support/limit.ts';
import type { Etcd } from '../../support/programs/etcd.ts';
import { join } from 'node:path';
import { type Server, startServer } from '../../support/server.ts';

export const NODES = 3;

interface Site {
  readonly prefix: string;
  readonly cidr: string;
  /** The folder of another build; undefined: this one. */
  readonly build?: string | undefined;
}

export function startNodes(etcd: Etcd, site: Site): Promise<Server[]> {
  return Promise.all(Array.from({ length: NODES }, (_, node) => startNode(etcd, { ...site, node })));
}

export function startNode(
  { endpoints }: Etcd,
  { prefix, node, cidr, build }: Site & { readonly node: number },
): Promise<Server> {
  return startNodeOn(['--etcd', endpoints.join(','), '--etcd-prefix', prefix], { node, cidr, build });
}

/** No node outlives the benchmark, however that ends. @param database the flags that name it */
export async function startNodeOn(
  database: readonly string[],
  { node, cidr, build }: Omit<Site, 'prefix'> & { readonly node: number },
): Promise<Server> {
  const command = build === undefined ? {} : { command: [process.execPath, join(build, 'dist/main.js')] as const };
  const server = await startServer({
    args: ['--network', cidr, ...database, '--node-id', `n${node}`],
    env: REAL_LIMITS_ENV,
    ...command,
  });
  const end = () => {
    server.child.kill('SIGKILL');
  };
  process.once('exit', end);
  server.exited.finally(() => process.off('exit', end)).catch(() => undefined);
  return server;
}

export async function stopNodes(servers: readonly Server[]): Promise<void> {
  await Promise.all(servers.map((server) => server.stop()));
}
