import { packageVersion } from '../../host/version.ts';
import type { Command } from '../command.ts';
import { commandNamed, unknownCommandError } from '../parse/command-names.ts';
import { overview } from '../help/overview.ts';
import { helpPage } from '../parse/program.ts';

export const version: Command = {
  words: 'version',
  group: 'Shell',
  help: 'Print the version',
  flags: [],
  run: async ({ out }) => {
    const version = packageVersion();
    await (out.isJson ? out.json({ version }) : out.line(`ippool, ${version}`));
    return 0;
  },
};

export const help: Command = {
  words: 'help',
  group: 'Shell',
  operand: '[command]...',
  help: 'Describe a command, or list all commands',
  flags: [],
  examples: ['help allocate', 'help network', 'help network add'],
  run: async ({ input: { operands }, out, commands }) => {
    const [noun, verb] = operands;
    const command = commandNamed(`${noun} ${verb}`, commands) ?? commandNamed(noun ?? '', commands);
    const group = commands.filter(({ words }) => noun === undefined || words.startsWith(`${noun} `));
    if (command) await out.write(helpPage(command, out.columns));
    else if (group.length === 0 || verb !== undefined) throw unknownCommandError(operands, commands);
    else await out.write(overview(group, out.columns));
    return 0;
  },
};
