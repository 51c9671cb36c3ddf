import { NODE_NAME, NODE_NAME_RULE } from '../../../api/joining/join-secret.ts';
import { PoolError } from '../../../base/errors.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { Command } from '../../command.ts';

export const clusterInvite: Command = {
  words: 'cluster invite',
  group: 'Cluster',
  operand: '<name>',
  help: 'Print the command with which a machine becomes a node; run it as root on a node',
  flags: [
    { name: 'quiet', short: 'q', kind: 'switch', help: 'Print only the secret' },
    { name: 'json', kind: 'switch', help: 'Print results and errors as JSON' },
  ],
  examples: ['cluster invite hv2'],
  isLocal: true,
  run: async ({ input, out, env }) => {
    const { operand: name = '' } = input;
    if (!NODE_NAME.test(name)) {
      throw new PoolError('usage', `The name ${JSON.stringify(name)} is invalid: it must be ${NODE_NAME_RULE}`);
    }
    const { inviteFromThisNode } = await import('../../setup/server/join/invite.ts');
    const invitation = await inviteFromThisNode(name, env);
    const command = `ippool setup server --join ${invitation.secret}`;
    if (input.on('quiet')) {
      await out.line(invitation.secret);
    } else if (out.isJson) {
      await out.json({ ...invitation, command });
    } else {
      out.note(`Run this as root on ${name} within an hour:\n`);
      await out.line(command);
      out.note('\nKeep it secret: the first machine that uses it gets full control of the service.');
      out.note(`To revoke it:  ippool token revoke ${shellWord(invitation.token)}`);
    }
    return 0;
  },
};
