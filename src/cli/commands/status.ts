import type { Command } from '../command.ts';
import { flagError } from '../parse/input.ts';

export const status: Command = {
  words: 'status',
  group: 'Service',
  help: 'Show whether the service is ready and what needs attention; exit code 75 if it is not ready',
  flags: [
    {
      name: 'check',
      kind: 'switch',
      help: 'For cron: print only errors and warnings, also of this machine; exit code 1 if any',
    },
    { name: 'ignore', kind: 'text', help: 'With --check: codes to leave out, separated by commas' },
  ],
  examples: ['status', 'status --server https://ippool.example.com --json', 'status --check --ignore two_nodes'],
  usesAgentSettings: 'always',
  run: async (context) => {
    if (context.input.on('check')) {
      const { checkStatus } = await import('../status/status-check.ts');
      return checkStatus(context);
    }
    if (context.input.list('ignore')) throw flagError('ignore', 'works only with --check');
    const { showStatus } = await import('../status/status.ts');
    return showStatus(context);
  },
};
