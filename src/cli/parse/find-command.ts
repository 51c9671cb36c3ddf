import { PoolError } from '../../errors.ts';
import { type Command, flagsOf } from '../command.ts';
import { didYouMean } from './suggest.ts';

export interface Found {
  /** Undefined if the line names none. */
  readonly command: Command | undefined;
  /** The line without the words of the command. */
  readonly rest: readonly string[];
  /** The first two words of the line that are neither flags nor values of flags. */
  readonly words: readonly string[];
}

/** Finds the command of a line. Flags may precede its words: in `--json network add`, `network` is no value. */
export function findCommand(argv: readonly string[], commands: readonly Command[]): Found {
  const places = wordsAt(argv, commands);
  const words = places.map((at) => argv[at] ?? '');
  for (const length of [2, 1]) {
    const command = words.length < length ? undefined : commandNamed(words.slice(0, length).join(' '), commands);
    if (command) return { command, rest: argv.filter((_, at) => !places.slice(0, length).includes(at)), words };
  }
  return { command: undefined, rest: argv, words };
}

export function commandNamed(name: string, commands: readonly Command[]): Command | undefined {
  return commands.find(({ words, aliases }) => words === name || aliases?.includes(name) === true);
}

export function isHelp(word: string): boolean {
  return word === '-h' || word === '--help';
}

/** Where the first two words are that are neither flags nor values of flags. */
function wordsAt(argv: readonly string[], commands: readonly Command[]): number[] {
  const isSwitch = (word: string) =>
    commands.some((command) => flagsOf(command).some(({ kind, name }) => name === word && kind === 'switch'));
  const places: number[] = [];
  for (let at = 0; at < argv.length && argv[at] !== '--' && places.length < 2; at++) {
    const word = argv[at] ?? '';
    const name = word.replace(/^--?/, '');
    if (!word.startsWith('-')) places.push(at);
    // A short flag has a value in one command and none in another: before the command, it has the next word if there is one.
    else if (argv[at + 1]?.startsWith('-') === false && !isHelp(word) && !/=|^no-/.test(name) && !isSwitch(name)) at++;
  }
  return places;
}

/** The error for words that name no command: a misspelled one, or a group such as `network` without a verb. */
export function unknownCommand([noun = '', verb]: readonly string[], commands: readonly Command[]): PoolError {
  const names = commands.flatMap(({ words, aliases = [] }) => [words, ...aliases]);
  const verbs = verbsOf(noun, names);
  if (verbs.length === 0) {
    const hint = didYouMean(noun, [...new Set(names.map((name) => name.replace(/ .*/, '')))]);
    return new PoolError('usage', `Unknown command ${noun}${hint || ': see ippool --help'}`);
  }
  const own = verbsOf(
    noun,
    commands.map(({ words }) => words),
  ).join(', ');
  if (verb === undefined) return new PoolError('usage', `ippool ${noun} needs a verb: ${own}`);
  return new PoolError(
    'usage',
    `Unknown command ${noun} ${verb}${didYouMean(verb, verbs) || `: the verbs are ${own}`}`,
  );
}

function verbsOf(noun: string, names: readonly string[]): string[] {
  return names.flatMap((name) => (name.startsWith(`${noun} `) ? [name.slice(noun.length + 1)] : []));
}
