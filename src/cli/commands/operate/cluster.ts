import { describeLostQuorum } from '../../../base/lost-quorum.ts';
import type { ClusterStatus } from '../../../client/client.ts';
import { DEFAULT_FILE } from '../../../config/cluster-file.ts';
import type { ConnectedNode } from '../../connect/cluster-node.ts';
import type { Command, Context } from '../../command.ts';
import { removeWithTokens } from '../../actions/node-tokens.ts';
import type { Flag } from '../../parse/flag.ts';

const FLAGS: readonly Flag[] = [
  {
    name: 'config',
    short: 'c',
    kind: 'text',
    completes: 'file',
    help: `The cluster.json of a node (default ${DEFAULT_FILE})`,
  },
];

export const clusterStatus: Command = {
  words: 'cluster status',
  group: 'Cluster',
  help: 'Show the members of a cluster and their health',
  flags: FLAGS,
  examples: ['cluster status --config node1-data/cluster.json', 'cluster status --server http://10.0.0.1:8080'],
  run: async (context) => {
    const { status } = await connect(context);
    if (context.out.isJson) await context.out.json(status);
    else await context.out.write(formatClusterStatus(status));
    if (status.lost_quorum) context.out.warn(describeLostQuorum(status.lost_quorum));
    return 0;
  },
};

export const clusterAddNode: Command = {
  words: 'cluster add-node',
  group: 'Cluster',
  operand: '<node> <address>',
  help: 'Add a node to a cluster; then run cluster join on it and start it',
  flags: FLAGS,
  examples: ['cluster add-node 4 node4.example.com:5004'],
  run: async (context) => {
    const [node = '', addr = ''] = context.input.operands;
    const { client } = await connect(context);
    await client.cluster.add(/^\d+$/.test(node) ? Number(node) : node, addr);
    await context.out.value({ node_id: node, addr }, `Node ${node} added. It takes part as soon as it has started`);
    return 0;
  },
};

export const clusterRemoveNode: Command = {
  words: 'cluster remove-node',
  group: 'Cluster',
  operand: '<node>',
  help: 'Remove a node from a cluster, and revoke the tokens that it got when it joined',
  flags: FLAGS,
  examples: ['cluster remove-node hv3', 'cluster remove-node 4'],
  run: async (context) => {
    const { operand: node = '' } = context.input;
    const { out } = context;
    const connected = await connect(context);
    const { status } = connected;
    if (status.role !== 'client' && !status.has_leader) {
      out.warn(
        'The cluster has no quorum, so it cannot remove a node. Start the nodes that are down. If they are gone for good, see docs/guides/host-failure.md',
      );
    }

    const member = status.members.find(({ member_id, raft_addr }) => [member_id, raft_addr].includes(node));
    const name = String(member?.node_id ?? node);
    const isOwn = status.has_leader && status.role !== 'client' && name === String(status.node_id);
    const client = isOwn ? await clientForOwnRemoval(connected, context) : connected.client;
    const tokens = status.has_leader ? await client.tokens.list() : [];

    const revoked = await removeWithTokens(client, { node, name, tokens }, out);
    await out.value({ node_id: node }, `Node ${node} removed`);

    for (const token of revoked) out.note(`Revoked its token ${token}.`);
    // `node:` tokens exist only in a cluster whose nodes share the CA's key.
    if (tokens.some((token) => token.name.startsWith('node:'))) {
      out.warn("The machine still has the CA's key, which cannot be revoked. Erase its disk, or see SECURITY.md");
    }
    return 0;
  },
};

/** Connects to a node. The module is imported on demand, because only these commands need it. */
async function connect(context: Context): Promise<ConnectedNode> {
  const { connectNode } = await import('../../connect/cluster-node.ts');
  return connectNode(context);
}

/** A node exits as soon as its member is removed, so another node must do that, and report the result. */
async function clientForOwnRemoval(own: ConnectedNode, context: Context): Promise<ConnectedNode['client']> {
  const { connectOtherNode } = await import('../../connect/cluster-node.ts');
  const other = await connectOtherNode(own, context);
  if (!other && own.status.members.length > 1) {
    context.out.warn(
      'The node removes itself, and may exit before it answers. Check the result on another node with: ippool cluster status',
    );
  }
  return other ?? own.client;
}

function formatClusterStatus({
  cluster_id,
  leader_id,
  has_leader,
  config_change_id,
  members,
  clients,
}: ClusterStatus): string {
  const lines = [
    'Cluster Status:',
    `  Cluster ID:        ${cluster_id}`,
    `  Leader Node:       ${leader_id}`,
    `  Has Leader:        ${String(has_leader)}`,
    `  Config Change ID:  ${config_change_id}`,
    '',
    'Cluster Nodes:',
    ...members.map((member) => {
      const { node_id, raft_addr, is_leader, role, responds, healthy, lag, alarms } = member;
      const place = `  Node ${node_id}: ${raft_addr}${is_leader ? ' (LEADER)' : role === 'learner' ? ' (LEARNER)' : ''}`;
      if (!responds) return `${place}  does not respond`;
      if (lag === null) return `${place}  starting`;
      const health = healthy ? 'healthy' : ['unhealthy', ...alarms].join(' ');
      return `${place}  ${health}, ${lag} behind, ${sizeOf(member)}`;
    }),
    '',
    'API Nodes:',
    ...clients.map(({ node_id, api_url, version }) => `  Node ${node_id}: ${api_url}  ippool ${version}`),
  ];
  return `${lines.join('\n')}\n`;
}

function sizeOf({
  db_size_bytes: size,
  db_quota_bytes: quota,
  db_nearly_full,
}: ClusterStatus['members'][number]): string {
  const mib = (bytes: number | null) => ((bytes ?? 0) / 1024 / 1024).toFixed(1);
  return db_nearly_full ? `NEARLY FULL: ${mib(size)} of ${mib(quota)} MiB` : `${mib(size)} MiB`;
}
