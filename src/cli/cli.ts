/*
 * The entry point of the `ippool` command line. A `Command` (command.ts) declares its name, operands, flags, and `run` function. The
 * commands are in commands/; load-commands.ts lists them all, and imports only the modules that a line needs.
 *
 * `run` parses the arguments (parse/) into a command and an `Input`. run-command.ts then calls the command with a `Context`, which has that
 * input, an `Output` (output/), and an API client that connects on first use (connect/). exit.ts turns an error into a message and an exit
 * code. The other folders have what commands share or import on demand, such as flags/, find/ (from a name to an ID), and views/.
 */

import { ApiError, Unreachable } from '../client/errors.ts';
import { PoolError } from '../base/errors.ts';
import type { Command } from './command.ts';
import { errorReportOf, exitCodeOf } from './exit.ts';
import { processIo } from './io.ts';
import { commandsFor, isNoun } from './load-commands.ts';
import { unknownCommandError } from './parse/command-names.ts';
import { Input } from './parse/input.ts';
import { canonicalArguments, parseLine } from './parse/line.ts';
import { inputOf } from './parse/program.ts';
import { runCommand } from './run-command.ts';

interface Invocation {
  readonly command: Command;
  readonly input: Input;
}

/**
 * Runs one command line, and returns the exit code. An error is printed on stderr instead of being thrown.
 *
 * @param argv the arguments, without the paths of node and of the script
 */
export async function run(argv: readonly string[], io = processIo()): Promise<number> {
  let invocation: Invocation | undefined;
  try {
    invocation = (await plainInvocationOf(argv)) ?? (await invocationOf(argv));
    return await runCommand(invocation.command, invocation.input, knownCommands, io);
  } catch (error) {
    const deadHost = invocation?.command.words === 'host declare-dead' ? invocation.input.operand : undefined;
    const remedy =
      error instanceof Unreachable
        ? await (await import('./connect/unreachable.ts')).unreachableRemedy(error.server, io.env, { deadHost })
        : undefined;
    const cause =
      invocation && invocation.command.words !== 'login' && (error instanceof Unreachable || error instanceof ApiError)
        ? (await import('./connect/missing-home.ts')).missingHomeCause(error, invocation.input.flags, io.env)
        : undefined;
    const shown = mayBeGuess(error, invocation?.command, argv)
      ? await (await import('./advice/guesses.ts')).withGuess(error, argv, await knownCommands(), io)
      : error;
    const report = errorReportOf(shown, { isJson: wantsJson(argv), command: invocation?.command, remedy, cause });
    io.stderr.write(`${report}\n`);
    return exitCodeOf(error);
  }
}

/**
 * The fast path: parses a line that begins with its command, has only flags of `serve`, or only asks for the version or for help, without
 * loading the other commands. Returns undefined for any other line.
 *
 * @throws PoolError `usage`
 */
async function plainInvocationOf(argv: readonly string[]): Promise<Invocation | undefined> {
  if (argv.length === 1 && argv.some(isVersionFlag)) return plainInvocationOf(['version']);
  if (argv.length === 1 && (argv[0] === '-h' || argv[0] === '--help')) return helpInvocation([], argv);
  const isDefault = argv[0]?.startsWith('-') ?? true;
  const words = isDefault ? ['serve', ...argv] : argv;
  const line = parseLine(words, await commandsFor(words[0] ?? ''));
  const { command, tokens } = line;
  const isPlain = tokens.every(
    ({ kind }) => kind === 'flag' || (!isDefault && (kind === 'operand' || kind === 'help')),
  );
  // Leave a line with a command's name to the full parser: in `-a list`, `list` is the command, and not the value of `serve`'s address
  // flag.
  if (!command || !isPlain || (isDefault && argv.some(isNoun))) return undefined;
  const args = canonicalArguments(line, command);
  if (line.wantsHelp) return helpInvocation(command.words.split(' '), argv);
  return { command, input: inputOf(command, args) };
}

/** Loads all commands, and parses any line. A line without a command runs `help`, `version`, or `serve`. @throws PoolError `usage` */
async function invocationOf(argv: readonly string[]): Promise<Invocation> {
  const commands = await knownCommands();
  const { version } = await import('./commands/version.ts');
  const { serve } = await import('./commands/operate/serve.ts');
  const line = parseLine(argv, commands, serve);
  const { command = serve, operands, wantsHelp } = line;
  if (!line.command) {
    if (wantsHelp) return helpInvocation(operands, argv);
    if (operands.length > 0) throw unknownCommandError(operands, commands);
    if (argv.some(isVersionFlag)) return { command: version, input: new Input({}, []) };
  }
  const args = canonicalArguments(line, command);
  if (wantsHelp) return helpInvocation(command.words.split(' '), argv);
  return { command, input: inputOf(command, args) };
}

async function helpInvocation(words: readonly string[], argv: readonly string[]): Promise<Invocation> {
  const { help } = await import('./commands/help.ts');
  return { command: help, input: new Input({ all: argv.includes('--all') }, words) };
}

async function knownCommands(noun?: string): Promise<readonly Command[]> {
  return noun === undefined ? (await import('./commands.ts')).COMMANDS : commandsFor(noun);
}

/** Whether a line could not be parsed, or has failed in a command whose operand may be a noun or a verb, as in `get subnets`. */
function mayBeGuess(
  error: unknown,
  command: Command | undefined,
  argv: readonly string[],
): error is PoolError | ApiError {
  const { words = 'help' } = command ?? {};
  if (words === 'help') return error instanceof PoolError;
  const isRefusal = error instanceof PoolError || (error instanceof ApiError && error.status === 404);
  return isRefusal && ['list', 'allocation show', 'address'].includes(words) && !wantsJson(argv);
}

function isVersionFlag(word: string): boolean {
  return word === '-v' || word === '--version';
}

/** Searches the raw arguments for a JSON flag, because the error may be that they cannot be parsed. */
function wantsJson(argv: readonly string[]): boolean {
  const end = argv.indexOf('--');
  const line = ` ${argv.slice(0, end < 0 ? undefined : end).join(' ')} `;
  return / (?:--json|-o[ =]?json|--output[ =]json) /.test(line);
}
