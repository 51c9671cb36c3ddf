import { SERVE_SETTINGS } from '../../../config/settings.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import { type Command, type Context, USUAL_GROUP } from '../../command.ts';
import type { Flag } from '../../parse/flag.ts';

/** The flags of `serve` that do not correspond to a setting of the same name. */
const OTHER_FLAGS: readonly (Flag & { readonly group: string })[] = [
  { name: 'config', group: USUAL_GROUP, short: 'c', kind: 'text', completes: 'file', help: 'JSON file with settings' },
  { name: 'address', group: 'Listening', short: 'a', kind: 'text', help: 'Address to listen on, as host:port' },
  { name: 'db', group: 'Storage', kind: 'text', completes: 'folder', help: 'Same as --data' },
  {
    name: 'cluster',
    group: 'Cluster',
    kind: 'switch',
    help: 'Run as a cluster node with its own etcd member; --config names its cluster.json',
  },
];

export const serve: Command = {
  words: 'serve',
  group: 'Service',
  help: 'Run the service; this is the default command',
  flags: [...SERVE_SETTINGS, ...OTHER_FLAGS],
  flagGroups: serveGroups(),
  examples: [
    'serve --network 10.1.0.0/16 --gateway 10.1.0.1 --port 8080',
    'serve --network 10.1.0.0/16 --data /var/lib/ippool',
    'serve --memory',
  ],
  isLocal: true,
  run: async (context) => {
    const { DEFAULT_NETWORK } = await import('../../../config/config.ts');
    return runWith(context, DEFAULT_NETWORK);
  },
};

/** go-ipam's name for `serve`. It creates no default network, because go-ipam's users add all networks themselves. */
export const server: Command = {
  ...serve,
  words: 'server',
  help: 'Run the service without creating a default network',
  examples: ['server --host 0.0.0.0 --port 8080 --db ipam-data', 'server --cluster --config node1-data/cluster.json'],
  run: (context) => runWith(context, undefined),
};

function serveGroups(): Record<string, string[]> {
  const flags = [...OTHER_FLAGS, ...SERVE_SETTINGS];
  const namesIn = (title: string) => flags.filter(({ group }) => group === title).map(({ name }) => name);
  const titles = SERVE_SETTINGS.map(({ group }) => group).filter((title) => title !== USUAL_GROUP);
  return Object.fromEntries([...new Set(titles)].map((title) => [title, namesIn(title)]));
}

async function runWith(context: Context, initialNetwork: Cidr | undefined): Promise<number> {
  const [{ serveFlags }, { runServer }] = await Promise.all([
    import('../../flags/serve-flags.ts'),
    import('../../process/server.ts'),
  ]);
  const { config, ...settings } = serveFlags(context.input.flags, context.env);
  return runServer(context, settings, config, initialNetwork);
}
