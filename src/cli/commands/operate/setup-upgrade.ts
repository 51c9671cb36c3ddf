import type { Command } from '../../command.ts';

export const setupUpgrade: Command = {
  words: 'setup upgrade',
  group: 'Service',
  help: 'Update the units and hooks of this host, and restart its service and agent',
  flags: [
    { name: 'dry-run', kind: 'switch', help: 'Print the steps, and change nothing' },
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
  ],
  examples: ['setup upgrade --dry-run', 'setup upgrade'],
  isLocal: true,
  run: async (context) => (await import('../../setup/run.ts')).runUpgrade(context),
};
