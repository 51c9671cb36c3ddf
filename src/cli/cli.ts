import type { LazyOutput } from 'sade';
import type { Raw } from '../config/setting-values.ts';
import { normalize } from './parse/argv.ts';
import { type Command, flagsOf } from './command.ts';
import { COMMANDS } from './commands.ts';
import { help, version } from './commands/help.ts';
import { serve } from './commands/operate/serve.ts';
import { exitCodeOf, printError } from './exit.ts';
import { findCommand, isHelp, unknownCommand } from './parse/find-command.ts';
import { Input } from './parse/input.ts';
import { programOf } from './parse/program.ts';
import { runCommand } from './run-command.ts';

/** Runs one command line, without node and script. Returns the exit code; an error is one line on stderr. */
export async function run(argv: readonly string[]): Promise<number> {
  try {
    const { command, rest, words } = findCommand(argv, COMMANDS);
    if (command) return await runLine(command, rest);
    if (argv.some(isHelp)) return await runLine(help, words);
    if (words.length > 0) throw unknownCommand(words, COMMANDS);
    if (argv.some((word) => word === '-v' || word === '--version')) return await runLine(version, []);
    return await runLine(serve, rest);
  } catch (error) {
    printError(error, wantsJson(argv));
    return exitCodeOf(error);
  }
}

async function runLine(command: Command, rest: readonly string[]): Promise<number> {
  const flags = flagsOf(command);
  const line = normalize(rest, command);
  const program = programOf(command, line.includes('--help') ? flags : []);
  const parsed = program.parse(['node', 'ippool', ...command.words.split(' '), ...line], {
    lazy: true,
    string: flags.filter(({ kind }) => kind !== 'switch').map(({ name }) => name),
    boolean: flags.filter(({ kind }) => kind === 'switch').map(({ name }) => name),
  }) as LazyOutput | undefined;
  if (parsed === undefined) return 0; // --help, which sade has printed
  const { _: others, ...values } = parsed.args.at(-1) as unknown as Raw & { _: string[] };
  // Sade takes one word for each operand; one that is missing is undefined.
  const operands = [...(parsed.args.slice(0, -1) as (string | undefined)[]).flatMap((word) => word ?? []), ...others];
  return runCommand(command, new Input(values, operands), COMMANDS);
}

/** Also for a line that cannot be parsed. */
function wantsJson(argv: readonly string[]): boolean {
  const end = argv.indexOf('--');
  const line = ` ${argv.slice(0, end < 0 ? undefined : end).join(' ')} `;
  return / (?:--json|-o[ =]?json|--output[ =]json) /.test(line);
}
