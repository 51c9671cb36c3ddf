import { existsSync } from 'node:fs';
import { Client, type ClientOptions, type ClusterStatus } from '../../client/client.ts';
import { Unreachable } from '../../client/errors.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import { clientTls } from './client-tls.ts';
import { DEFAULT_FILE, readClusterFile } from '../../config/cluster-file.ts';
import { nodeFolder } from '../../config/node-folder.ts';
import { notedApiUrl } from '../../features/cluster/etcd-member/api-url.ts';
import type { Context } from '../command.ts';
import { defined } from '../parse/input.ts';
import { targetOf } from './target.ts';

/** How long another node may take to report its status; milliseconds. */
const PROBE_MS = 10_000;

/** A node of a cluster that responds, and the status that it reported. */
export interface ConnectedNode {
  readonly client: Client;
  readonly status: ClusterStatus;
}

/**
 * Connects to the node that a cluster.json describes, or else to the usual service. --config names the file. Without --config, --server,
 * and --db, the default file is used if it exists.
 *
 * The node is reached at the address of its last start, where another process may be listening now. So its node ID and cluster ID are
 * checked before anything else is done.
 *
 * @throws ApiError, Unreachable; PoolError `usage` for a cluster.json that cannot be read
 */
export async function connectNode(context: Context): Promise<ConnectedNode> {
  const { input, client } = context;
  const isDefault = input.text('server') === undefined && input.text('db') === undefined && existsSync(DEFAULT_FILE);
  const path = input.text('config') ?? (isDefault ? DEFAULT_FILE : undefined);
  if (path === undefined) return withStatus(await client());
  const file = readClusterFile(path);
  const folder = nodeFolder(path, file);
  const name = `node ${file.node_id} of cluster ${file.cluster_id}`;
  const url = notedApiUrl(folder) ?? (file.api_addr === '' ? undefined : `http://${file.api_addr}`);
  if (url === undefined) throw new Unreachable(name, `it has never served from ${folder} on this machine`);
  const node = await withStatus(new Client({ server: url, ...credentialsFor(url, context) }));
  const { node_id, cluster_id } = node.status;
  if (String(node_id) === String(file.node_id) && String(cluster_id) === String(file.cluster_id)) return node;
  throw new Unreachable(name, `node ${node_id} of cluster ${cluster_id} responds at ${url}`);
}

/** Connects to another node of the same cluster with the same credentials. Returns undefined if none answers. */
export async function connectOtherNode(
  { client, status }: ConnectedNode,
  context: Context,
): Promise<Client | undefined> {
  const { protocol } = new URL(client.server);
  for (const server of otherNodeUrls(status).filter((url) => url.startsWith(protocol))) {
    const options = { server, ...credentialsFor(client.server, context) };
    const other = await new Client({ ...options, timeout: PROBE_MS }).cluster.status().catch(() => undefined);
    if (other?.cluster_id === status.cluster_id && other.node_id !== status.node_id) return new Client(options);
  }
  return undefined;
}

/** Returns the URL of each other node that answers. A node that listens on every address is reached at the address of its member. */
export function otherNodeUrls({ node_id: own, members, clients }: ClusterStatus): string[] {
  return clients.flatMap(({ node_id, api_url }) => {
    const host = members.find((member) => member.node_id === node_id)?.raft_addr.replace(/:\d+$/, '');
    if (node_id === own || host === undefined) return [];
    return api_url.replace(/(?<=\/\/)(?:0\.0\.0\.0|\[::\])/, host);
  });
}

function credentialsFor(server: string, { input, env }: Context): Omit<ClientOptions, 'server'> {
  const { token, actor, login } = targetOf(defined({ ...input.flags, server, db: undefined }), env);
  return { token, actor, fetch: nodeFetch(undefined, clientTls(input.flags, env, login)) };
}

async function withStatus(client: Client): Promise<ConnectedNode> {
  return { client, status: await client.cluster.status() };
}
