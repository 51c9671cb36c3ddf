import type { Command } from '../../command.ts';
import { flagError } from '../../parse/input.ts';

export const setupServer: Command = {
  words: 'setup server',
  group: 'Service',
  help: 'Open the service to other hosts, with TLS, tokens, and nightly backups',
  flags: [
    { name: 'name', kind: 'list', help: "Names and addresses of the service besides the machine's own, or none" },
    { name: 'port', kind: 'text', help: 'Port of the service, if setup starts it (default: 8080)' },
    { name: 'cacert', kind: 'text', completes: 'file', help: 'PEM file with the private CA of your own certificate' },
    { name: 'dry-run', kind: 'switch', help: 'Print the steps, and change nothing' },
    { name: 'undo', kind: 'switch', help: 'Return to 127.0.0.1; keep the tokens, the CA, and the backups' },
    { name: 'force', kind: 'switch', help: 'Continue although other hosts lose their connection' },
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
  ],
  examples: ['setup server', 'setup server --name ippool.example.com --dry-run', 'setup server --undo'],
  isLocal: true,
  run: async (context) => {
    const { input } = context;
    const flag = ['name', 'port', 'cacert'].find((name) => input.flags[name] !== undefined);
    if (flag !== undefined && input.on('undo')) throw flagError(flag, 'cannot be combined with --undo');
    return (await import('../../setup/server/run.ts')).runServerSetup(context);
  },
};
