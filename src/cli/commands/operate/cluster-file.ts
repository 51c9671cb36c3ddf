import { shellWord } from '../../../base/shell-quote.ts';
import {
  checkClusterFile,
  type ClusterFile,
  DEFAULT_DATA_DIR,
  parseMembers,
  writeClusterFile,
} from '../../../config/cluster-file.ts';
import type { Command } from '../../command.ts';
import type { Flag } from '../../parse/flag.ts';
import { defined, type Input, flagError } from '../../parse/input.ts';
import type { Output } from '../../output/output.ts';

// Commands that write the cluster.json of a node. They call no service.

const FLAGS: readonly Flag[] = [
  { name: 'node-id', kind: 'text', help: 'Number of this node, unique in the cluster' },
  { name: 'cluster-id', kind: 'text', help: 'Number of the cluster, the same on every node  (default 1)' },
  { name: 'raft-addr', kind: 'text', help: 'host:port where the other nodes reach this one' },
  { name: 'api-addr', kind: 'text', help: 'host:port of the API (default: the settings of serve)' },
  {
    name: 'client-addr',
    kind: 'text',
    help: "host:port of the node's etcd client API (default: loopback, raft port + 1000)",
  },
  {
    name: 'data-dir',
    alias: 'db',
    kind: 'text',
    completes: 'folder',
    help: `Folder for cluster.json and the data (default ${DEFAULT_DATA_DIR})`,
  },
  { name: 'initial-members', kind: 'text', help: 'Every node: 1:host1:5001,2:host2:5002,3:host3:5003' },
  { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
];

export const clusterInit: Command = {
  words: 'cluster init',
  group: 'Cluster',
  help: 'Write cluster.json for the first node of a cluster',
  flags: [...FLAGS, { name: 'single-node', kind: 'switch', help: 'Create a cluster with only this node' }],
  examples: ['cluster init --node-id 1 --cluster-id 100 --raft-addr localhost:5001 --single-node'],
  isLocal: true,
  run: async ({ input, out }) => {
    const first = { node_id: 1, raft_addr: 'localhost:5000' };
    return write({ ...first, ...valuesOf(input), join: false, enable_single_node: input.on('single-node') }, out, [
      'Cluster initialized successfully',
      'To start this node, run',
    ]);
  },
};

export const clusterJoin: Command = {
  words: 'cluster join',
  group: 'Cluster',
  help: 'Write cluster.json for another node by hand; with a secret, use setup server --join',
  surplusOperandError:
    'ippool cluster join takes no argument. To join with the secret of an invitation, run: ippool setup server --join SECRET',
  flags: FLAGS,
  examples: ['cluster join --node-id 2 --raft-addr host2:5002 --initial-members 1:host1:5001,2:host2:5002'],
  isLocal: true,
  run: async ({ input, out }) => {
    for (const name of ['node-id', 'raft-addr', 'initial-members']) {
      if (input.text(name) === undefined) throw flagError(name, 'is missing');
    }
    return write({ ...valuesOf(input), join: true }, out, [
      'Node configured to join cluster',
      'To start this node and join the cluster, run',
    ]);
  },
};

async function write(
  values: Readonly<Record<string, unknown>>,
  out: Output,
  [title, next]: readonly [string, string],
): Promise<number> {
  const file = checkClusterFile(values, flagOf);
  const path = writeClusterFile(file);
  await out.value({ ...file, path }, title, factsOf(file, path));
  if (!out.isJson) await out.write(`\n${next}:\n  ippool serve --cluster --config ${shellWord(path)}\n`);
  return 0;
}

/** Reads the flags into an object with the field names of cluster.json. */
function valuesOf(input: Input): Record<string, unknown> {
  const members = input.text('initial-members');
  const parsed = members === undefined ? undefined : parseMembers(members);
  if (members !== undefined && !parsed) {
    throw flagError(
      'initial-members',
      'must be node:host:port, separated by commas, such as 1:host1:5001,2:host2:5002',
    );
  }
  return defined({
    node_id: input.whole('node-id', 1, Number.MAX_SAFE_INTEGER),
    cluster_id: input.whole('cluster-id', 1, Number.MAX_SAFE_INTEGER) ?? 1,
    raft_addr: input.text('raft-addr'),
    api_addr: input.text('api-addr'),
    client_addr: input.text('client-addr'),
    data_dir: input.text('data-dir') ?? DEFAULT_DATA_DIR,
    initial_members: parsed,
  });
}

function flagOf(field: string): string {
  return field === 'enable_single_node' ? '--single-node' : `--${field.replaceAll('_', '-')}`;
}

function factsOf({ cluster_id, node_id, raft_addr, data_dir, initial_members }: ClusterFile, path: string) {
  return [
    ['Cluster ID', String(cluster_id)],
    ['Node ID', String(node_id)],
    ['Raft Addr', raft_addr],
    ['Data Dir', data_dir],
    ['Config File', path],
    ...Object.entries(initial_members).map(([id, address]) => [`Node ${id}`, address] as const),
  ] as const;
}
