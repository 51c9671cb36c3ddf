import type { Command } from '../command.ts';

export const status: Command = {
  words: 'status',
  group: 'Service',
  help: 'Show whether the service is ready and what needs attention; exit code 75 if it is not ready',
  flags: [],
  examples: ['status', 'status --server https://ippool.example.com --json'],
  usesAgentSettings: true,
  run: async (context) => {
    const { showStatus } = await import('../status.ts');
    return showStatus(context);
  },
};
