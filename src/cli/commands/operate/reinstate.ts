import type { Command } from '../../command.ts';

export const reinstate: Command = {
  words: 'reinstate',
  group: 'Service',
  help: 'Let a service that has stepped down for a recovered one serve again',
  flags: [
    {
      name: 'data',
      kind: 'text',
      completes: 'folder',
      help: 'Data folder of the service (default: that of ippool.service)',
    },
  ],
  examples: ['reinstate', 'reinstate --data /srv/ippool'],
  isLocal: true,
  run: async (context) => (await import('../../actions/reinstate.ts')).runReinstate(context),
};
