import { Unreachable } from '../client/errors.ts';
import type { Command } from './command.ts';
import { COMMANDS } from './commands.ts';
import { help, version } from './commands/help.ts';
import { serve } from './commands/operate/serve.ts';
import { exitCodeOf, printError } from './exit.ts';
import { type Io, processIo } from './io.ts';
import { unknownCommandError } from './parse/command-names.ts';
import { Input } from './parse/input.ts';
import { canonicalArguments, parseLine } from './parse/line.ts';
import { inputOf } from './parse/program.ts';
import { runCommand } from './run-command.ts';

/** Runs one command line, without node and script. Returns the exit code; an error is one line on stderr. */
export async function run(argv: readonly string[], io: Io = processIo()): Promise<number> {
  let command: Command | undefined;
  try {
    const invocation = invocationOf(argv);
    command = invocation.command;
    return await runCommand(command, invocation.input, COMMANDS, io);
  } catch (error) {
    const remedy =
      error instanceof Unreachable
        ? (await import('./connect/unreachable.ts')).unreachableRemedy(error.server, io.env)
        : undefined;
    printError(io.stderr, error, { isJson: wantsJson(argv), command, remedy });
    return exitCodeOf(error);
  }
}

/** What a line asks for. Without a command, that is the help, the version, or the service. @throws PoolError `usage` */
function invocationOf(argv: readonly string[]): { readonly command: Command; readonly input: Input } {
  const line = parseLine(argv, COMMANDS, serve);
  const { command = serve, operands, wantsHelp } = line;
  if (!line.command) {
    if (wantsHelp) return { command: help, input: new Input({ all: argv.includes('--all') }, operands) };
    if (operands.length > 0) throw unknownCommandError(operands, COMMANDS);
    if (argv.includes('-v') || argv.includes('--version')) return { command: version, input: new Input({}, []) };
  }
  const args = canonicalArguments(line, command);
  if (wantsHelp) return { command: help, input: new Input({}, command.words.split(' ')) };
  return { command, input: inputOf(command, args) };
}

/** Looks at the text, because the line may be one that cannot be parsed. */
function wantsJson(argv: readonly string[]): boolean {
  const end = argv.indexOf('--');
  const line = ` ${argv.slice(0, end < 0 ? undefined : end).join(' ')} `;
  return / (?:--json|-o[ =]?json|--output[ =]json) /.test(line);
}
