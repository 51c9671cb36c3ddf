import type { Command } from '../command.ts';
import { commandNamed, unknownCommandError } from '../parse/command-names.ts';
import { allCommandsPage, firstPage, nounSection } from '../help/overview.ts';
import { helpPage } from '../parse/program.ts';

export const help: Command = {
  words: 'help',
  group: 'Shell',
  operand: '[command]...',
  help: 'Describe a command, or list commands',
  flags: [{ name: 'all', short: 'a', kind: 'switch', help: 'List every command' }],
  examples: ['help allocate', 'help network', 'help network add', 'help --all'],
  run: async (context) => {
    const { input, out } = context;
    const commands = await context.commands();
    const [noun, verb] = input.operands;
    const visible = commands.filter(({ isHidden }) => isHidden !== true);
    if (noun === undefined) {
      await out.write(input.on('all') ? allCommandsPage(visible, out.columns) : firstPage(visible, out.columns));
      return 0;
    }
    const command = commandNamed(`${noun} ${verb}`, commands) ?? commandNamed(noun, commands);
    const verbs = verb === undefined ? nounSection(noun, visible, out.columns) : undefined;
    // A word such as `plan` is both a command and the first word of other commands.
    if (command)
      await out.write(
        verbs === undefined ? helpPage(command, out.columns) : `${helpPage(command, out.columns).trimEnd()}\n${verbs}`,
      );
    else if (verbs === undefined) throw unknownCommandError(input.operands, commands);
    else await out.write(`\n  Usage\n    $ ippool ${noun} <verb> [options]\n${verbs}`);
    return 0;
  },
};
