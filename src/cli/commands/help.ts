import type { Command } from '../command.ts';
import { commandPage } from '../help/command-page.ts';
import { allCommandsPage, firstPage, nounSection } from '../help/overview.ts';
import { commandNamed, nounOf, unknownCommandError } from '../parse/command-names.ts';

export const help: Command = {
  words: 'help',
  group: 'Shell',
  operand: '[command]...',
  help: 'Describe a command, or list commands',
  flags: [
    { name: 'all', short: 'a', kind: 'switch', help: 'List every command, or describe every option of a command' },
  ],
  examples: ['help allocate', 'help network', 'help network add --all', 'help --all'],
  run: async (context) => {
    const { input, out } = context;
    const [noun, verb] = input.operands;
    if (noun === undefined && !input.on('all')) {
      await out.write(firstPage(out.columns));
      return 0;
    }
    const commands = await context.commands(noun && nounOf(noun));
    const visible = commands.filter(({ isHidden }) => isHidden !== true);
    if (noun === undefined) {
      await out.write(allCommandsPage(visible, out.columns));
      return 0;
    }
    const command = commandNamed(`${noun} ${verb}`, commands) ?? commandNamed(noun, commands);
    const verbs = verb === undefined ? nounSection(noun, visible, out.columns) : undefined;
    // A word such as `plan` is both a command and the first word of other commands.
    if (command) await out.write(commandPage(command, out.columns, input.on('all')) + (verbs ?? ''));
    else if (verbs === undefined) throw unknownCommandError(input.operands, await context.commands());
    else await out.write(`  Usage: ippool ${noun} <verb> [options]\n${verbs}`);
    return 0;
  },
};
