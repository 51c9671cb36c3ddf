import type { Command } from '../../command.ts';
import { flagError } from '../../parse/input.ts';

export const setupServer: Command = {
  words: 'setup server',
  group: 'Service',
  help: 'Open the service to other hosts, with TLS, tokens, and nightly backups',
  flags: [
    {
      name: 'name',
      kind: 'list',
      help: "Names and addresses of the service besides the machine's own, or none; replaces the list",
    },
    { name: 'port', kind: 'text', help: 'Port of the service, if setup starts it (default: 8080)' },
    { name: 'cacert', kind: 'text', completes: 'file', help: 'PEM file with the private CA of your own certificate' },
    { name: 'cluster', kind: 'switch', help: 'Make the service the first node of a cluster, with all its data' },
    { name: 'join', kind: 'text', help: 'Become a further node of a cluster, with this secret from cluster invite' },
    { name: 'join-file', kind: 'text', completes: 'file', help: 'Read that secret from a file; - is standard input' },
    {
      name: 'peer-address',
      kind: 'text',
      help: 'Address, or address:port, at which other nodes reach this one (default port: 7380)',
    },
    {
      name: 'restore',
      kind: 'text',
      completes: 'folder',
      help: 'Replace a failed service or a trial, from a backup, or a folder with backups, CA, and admin token',
    },
    { name: 'start-empty', kind: 'switch', help: 'Begin with an empty pool if the data of the service is lost' },
    { name: 'dry-run', kind: 'switch', help: 'Print the steps, and change nothing' },
    { name: 'undo', kind: 'switch', help: 'Leave the cluster, or else return to 127.0.0.1; keep the data' },
    {
      name: 'force',
      kind: 'switch',
      help: 'Continue although other hosts lose their connection, the cluster does not answer, or --restore lacks a secret',
    },
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
  ],
  flagGroups: { Cluster: ['cluster', 'join', 'join-file', 'peer-address'] },
  examples: [
    'setup server',
    'setup server --name ippool.example.com --dry-run',
    'setup server --cluster',
    'setup server --join SECRET',
    'setup server --undo',
    'setup server --restore ippool-copies',
  ],
  isLocal: true,
  run: async (context) => {
    const { input } = context;
    const other = ['undo', 'cluster', 'join', 'join-file', 'start-empty'].find(
      (name) => input.flags[name] !== undefined,
    );
    if (other !== undefined && input.flags.restore !== undefined) {
      throw flagError('restore', `cannot be combined with --${other}: it recovers a single server`);
    }
    const flag = ['name', 'port', 'cacert', 'cluster', 'peer-address', 'start-empty'].find(
      (name) => input.flags[name] !== undefined,
    );
    if (flag !== undefined && input.on('undo')) throw flagError(flag, 'cannot be combined with --undo');
    const [join, another] = ['join', 'join-file'].filter((name) => input.flags[name] !== undefined);
    const rival = another ?? ['cluster', 'undo', 'cacert'].find((name) => input.flags[name] !== undefined);
    if (join !== undefined && rival !== undefined) throw flagError(join, `cannot be combined with --${rival}`);
    if (input.text('peer-address') !== undefined && !input.on('cluster') && join === undefined) {
      throw flagError('peer-address', 'is only for a node of a cluster: add --cluster or --join');
    }
    return (await import('../../setup/server/run.ts')).runServerSetup(context);
  },
};
