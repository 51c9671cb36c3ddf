import { SERVE_SETTINGS } from '../../../config/settings.ts';
import type { Cidr } from '../../../net/cidr.ts';
import type { Command, Context } from '../../command.ts';
import type { Completed, Flag } from '../../parse/flag.ts';

/** The flags of `serve` that do not correspond to a setting of the same name. */
const OTHER_FLAGS: readonly Flag[] = [
  { name: 'config', short: 'c', kind: 'text', completes: 'file', help: 'JSON file with settings' },
  { name: 'address', short: 'a', kind: 'text', help: 'Address to listen on, as host:port' },
  { name: 'db', kind: 'text', completes: 'folder', help: 'Same as --data' },
  {
    name: 'cluster',
    kind: 'switch',
    help: 'Run as a cluster node with its own etcd member; --config names its cluster.json',
  },
];

const COMPLETED: Readonly<Record<string, Completed>> = {
  data: 'folder',
  socket: 'file',
  'tls-dir': 'folder',
  'tls-cert': 'file',
  'tls-key': 'file',
  'tls-client-ca': 'file',
  'etcd-ca': 'file',
  'etcd-cert': 'file',
  'etcd-key': 'file',
};

export const serve: Command = {
  words: 'serve',
  group: 'Service',
  help: 'Run the service; this is the default command',
  flags: [
    ...OTHER_FLAGS,
    ...SERVE_SETTINGS.map((setting): Flag => {
      const completes = COMPLETED[setting.name];
      return completes === undefined ? setting : { ...setting, completes };
    }),
  ],
  examples: ['serve --network 10.1.0.0/16 --data /var/lib/ippool', 'serve --memory'],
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

async function runWith(context: Context, initialNetwork: Cidr | undefined): Promise<number> {
  const [{ serveFlags }, { runServer }] = await Promise.all([
    import('../../serve-flags.ts'),
    import('../../server.ts'),
  ]);
  const { config, ...settings } = serveFlags(context.input.flags, context.env);
  return runServer(context, settings, config, initialNetwork);
}
