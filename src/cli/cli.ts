import type { LazyOutput } from 'sade';
import type { Raw } from '../config/setting-values.ts';
import { normalize } from './parse/argv.ts';
import { type Command, flagsOf } from './command.ts';
import { COMMANDS } from './commands.ts';
import { help, version } from './commands/help.ts';
import { serve } from './commands/operate/serve.ts';
import { exitCodeOf, printError } from './exit.ts';
import { type Io, processIo } from './io.ts';
import { findCommand, isHelp, unknownCommand } from './parse/find-command.ts';
import { Input } from './parse/input.ts';
import { programOf } from './parse/program.ts';
import { runCommand } from './run-command.ts';

/** Runs one command line, without node and script. Returns the exit code; an error is one line on stderr. */
export async function run(argv: readonly string[], io: Io = processIo()): Promise<number> {
  try {
    const { command, rest, words } = findCommand(argv, COMMANDS);
    if (command) return await runLine(command, rest, io);
    if (argv.some(isHelp)) return await runLine(help, words, io);
    if (words.length > 0) throw unknownCommand(words, COMMANDS);
    if (argv.some((word) => word === '-v' || word === '--version')) return await runLine(version, [], io);
    return await runLine(serve, rest, io);
  } catch (error) {
    printError(io.stderr, error, { isJson: wantsJson(argv) });
    return exitCodeOf(error);
  }
}

async function runLine(command: Command, rest: readonly string[], io: Io): Promise<number> {
  const flags = flagsOf(command);
  const line = normalize(rest, command);
  if (line.includes('--help')) return runLine(help, command.words.split(' '), io);
  const parsed = programOf(command).parse(['node', 'ippool', ...command.words.split(' '), ...line], {
    lazy: true,
    string: flags.filter(({ kind }) => kind !== 'switch').map(({ name }) => name),
    boolean: flags.filter(({ kind }) => kind === 'switch').map(({ name }) => name),
  }) as LazyOutput;
  const { _: others, ...values } = parsed.args.at(-1) as unknown as Raw & { _: string[] };
  // Sade takes one word for each operand; one that is missing is undefined.
  const operands = [...(parsed.args.slice(0, -1) as (string | undefined)[]).flatMap((word) => word ?? []), ...others];
  return runCommand(command, new Input(values, operands), COMMANDS, io);
}

/** Also for a line that cannot be parsed. */
function wantsJson(argv: readonly string[]): boolean {
  const end = argv.indexOf('--');
  const line = ` ${argv.slice(0, end < 0 ? undefined : end).join(' ')} `;
  return / (?:--json|-o[ =]?json|--output[ =]json) /.test(line);
}
