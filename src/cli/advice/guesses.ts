// Turns a line that ippool cannot parse, such as `vm rename web1 shop1`, into the line that the user probably meant.
import { PoolError } from '../../errors.ts';
import { parseRange } from '../../net/range.ts';
import type { Command } from '../command.ts';
import type { Input } from '../parse/input.ts';
import { canonicalArguments, type ParsedLine, parseLine } from '../parse/line.ts';
import { inputOf } from '../parse/program.ts';
import { commandLine, didYouMeanLines } from './command-line.ts';

/**
 * The words that people try, with their operands in capitals, and the lines that do it. The first row that fits is used. Of its lines, those
 * that accept the user's flags are printed.
 */
export const GUESSES: readonly (readonly [names: string, operands: string, ...lines: string[]])[] = [
  ['allocate, assign', 'VM IP', 'allocate VM --ip IP'],
  ['allocate, assign', 'IP VM', 'allocate VM --ip IP'],
  ['add, create', 'CIDR', 'network add CIDR'],
  ['add, assign, create, vm add, vm create, vm allocate', 'VM', 'allocate VM'],
  ['allocate, add, assign, create, vm add, vm create', 'VM NETWORK', 'allocate VM --network NETWORK'],
  ['free, available, unused, next, network free', '', 'list --free'],
  ['free', 'IP', 'address IP', 'release IP'],
  ['free, available, unused, next, network free', 'NETWORK', 'list NETWORK --free'],
  ['delete, remove, deallocate, unassign', 'IP', 'release IP'],
  ['delete, remove', 'CIDR', 'network delete CIDR'],
  ['delete, remove', 'NAME', 'vm delete NAME', 'network delete NAME'],
  ['deallocate, unassign, vm release', 'VM', 'vm delete VM'],
  ['undelete, vm undelete', 'VM', 'vm restore VM'],
  ['who, whois, owner, lookup, info, check', 'IP', 'address IP'],
  ['lookup, info, ip, vm info', 'VM', 'vm show VM'],
  ['status, doctor, vm status, vm why', 'VM', 'why VM'],
  ['vm history', 'VM', 'history VM'],
  ['history', 'IP', 'audit --resource IP'],
  ['vms', '', 'vm list'],
  ['vm list', 'NAME', 'vm list --host NAME', 'vm list --network NAME'],
  ['move, migrate, vm move, vm migrate', 'VM HOST', 'vm move VM --to HOST'],
  ['host evacuate, host drain, host move', 'HOST OTHER', 'vm move --from HOST --to OTHER'],
  ['rename, vm rename', 'VM NAME', 'vm set VM --hostname NAME'],
  ['edit, update, vm edit, vm update', 'VM', 'vm set VM', 'allocation edit VM'],
  ['vm set', 'VM', 'allocation edit VM'],
  ['vm set, vm edit, vm update', 'VM IP', 'vm set VM --ip IP --replace'],
  ['network add, network create', 'NAME CIDR', 'network add CIDR --name NAME'],
  ['network add, network create', 'CIDR NAME', 'network add CIDR --name NAME'],
  ['network rename', 'NETWORK NAME', 'network update NETWORK --name NAME'],
  ['network set', 'NETWORK', 'network update NETWORK'],
  ['network resize, network grow', 'NETWORK CIDR', 'network resize NETWORK --cidr CIDR'],
  ['network list', 'NETWORK', 'list NETWORK'],
  ['usage, utilization, network usage, network stats', '', 'stats'],
  ['usage, utilization, network usage, network stats', 'NETWORK', 'stats NETWORK'],
  ['reserve, reservation add', 'RANGE REASON', 'reservation add RANGE --reason REASON'],
  ['reserve, reservation add', 'REASON RANGE', 'reservation add RANGE --reason REASON'],
  ['unreserve', 'RANGE', 'reservation delete RANGE'],
  ['reservation list, reservations', 'NETWORK', 'reservation list --network NETWORK'],
  ['export', 'FILE', 'export --out FILE'],
];

/** What an operand must look like. Any other placeholder fits any word. */
const SHAPES: Readonly<Record<string, (text: string) => boolean>> = {
  IP: (text) => !/[/-]/.test(text) && parseRange(text) !== undefined,
  CIDR: (text) => text.includes('/'),
  RANGE: (text) => parseRange(text) !== undefined,
  FILE: (text) => text.includes('.'),
};

/** The nouns that people put after the verb, or call by another word. */
const NOUNS: ReadonlyMap<string, string> = new Map([
  ...['vm', 'network', 'host', 'reservation', 'pool'].map((noun) => [noun, noun] as const),
  ['net', 'network'],
  ['subnet', 'network'],
  ['hypervisor', 'host'],
]);

/** Returns an error that has the right line, or else `error` itself. @param error the parser's refusal of `argv` */
export function withGuess(error: PoolError, argv: readonly string[], commands: readonly Command[]): PoolError {
  const line = parseLine(argv, commands);
  const { command, operands } = line;
  const respelled = withNounFirst(argv, command ? [...nameIn(argv, command), ...operands] : operands);
  const lines = [
    guessesFor(argv, commands),
    respelled ? validLineOf(parseLine(respelled, commands)) : [],
    respelled ? guessesFor(respelled, commands) : [],
  ].find((found) => found.length > 0);
  const problem = problemOf(line, commands);
  if (!lines || problem === undefined) return error;
  return new PoolError('usage', `${problem}. ${didYouMeanLines(lines)}`, error.details);
}

/** Names the word that the parser did not expect. Returns undefined for other faults, such as a missing value. */
function problemOf({ command, operands, tokens }: ParsedLine, commands: readonly Command[]): string | undefined {
  if (!command) {
    const isNoun = commands.some(({ words }) => words.startsWith(`${operands[0]} `));
    return operands.length === 0 ? undefined : `Unknown command ${operands.slice(0, isNoun ? 2 : 1).join(' ')}`;
  }
  const unknown = tokens.find((token) => token.kind === 'unknown');
  const surplus = operands[command.operand?.split(' ').length ?? 0];
  return unknown ? `Unknown flag ${unknown.name}` : surplus && `Unexpected argument ${surplus}`;
}

/** Returns the words by which a line names its command. */
function nameIn(argv: readonly string[], { words, aliases = [] }: Command): string[] {
  return [words, ...aliases].map((name) => name.split(' ')).find((name) => name.every((w) => argv.includes(w))) ?? [];
}

/** Rewrites `subnet add` and `add network` as `network add`. Returns undefined if there is nothing to rewrite. */
function withNounFirst(argv: readonly string[], [first = '', second = '']: readonly string[]): string[] | undefined {
  const nounOf = (word: string) => NOUNS.get(word.replace(/s$/, ''));
  const [noun, verb] = nounOf(first) === undefined ? [nounOf(second), first] : [nounOf(first), second || 'list'];
  if (noun === undefined || noun === first) return undefined;
  const named = [argv.indexOf(first), argv.indexOf(second)];
  return [noun, verb, ...argv.filter((_, at) => !named.includes(at))];
}

function validLineOf(line: ParsedLine): string[] {
  const flags = line.command && flagsIn(line, line.command);
  return line.command && flags ? [commandLine(line.command.words, { operands: line.operands, flags })] : [];
}

function guessesFor(argv: readonly string[], commands: readonly Command[]): string[] {
  // An unknown command may lack operands. The suggested line then has their placeholders.
  const isUnknown = !parseLine(argv, commands).command;
  for (const mayLack of isUnknown ? [false, true] : [false]) {
    for (const [names, operands, ...lines] of GUESSES) {
      const guess = { names: names.split(', '), placeholders: operands.split(' ').filter(Boolean), mayLack };
      const found = lines.flatMap((line) => fill(line.split(' '), guess, argv, commands));
      if (found.length > 0) return found;
    }
  }
  return [];
}

interface Guess {
  readonly names: readonly string[];
  readonly placeholders: readonly string[];
  readonly mayLack: boolean;
}

/** Puts the user's operands and flags into a line of {@link GUESSES}. Returns nothing if they do not fit. */
function fill(
  template: readonly string[],
  { names: [words = '', ...aliases], placeholders, mayLack }: Guess,
  argv: readonly string[],
  commands: readonly Command[],
): string[] {
  const { command, operands: needed } = parseLine(template, commands);
  if (!command) return [];
  const typed = parseLine(withFullFlags(argv, command), [{ ...command, words, aliases }]);
  const { operands } = typed;
  if (!typed.command || operands.length > placeholders.length) return [];
  if (operands.length < placeholders.length && !mayLack) return [];
  if (operands.some((text, at) => SHAPES[placeholders[at] ?? '']?.(text) === false)) return [];
  const flags = flagsIn({ ...typed, operands: needed, wantsHelp: false }, command);
  // Without one of the user's flags, the line might do something else. So it keeps its placeholders, and cannot be pasted.
  if (!flags) return mayLack ? [`ippool ${template.join(' ')}`] : [];
  const valueOf = (word: string) => operands[placeholders.indexOf(word)];
  const isGiven = (word = '') => word.startsWith('--') && flags[word.slice(2)] !== undefined;
  if (template.some((word, at) => isGiven(template[at - 1]) && valueOf(word) !== undefined)) return [];
  const args = template
    .filter((word, at) => !isGiven(word) && !isGiven(template[at - 1]))
    .slice(command.words.split(' ').length);
  return [commandLine(command.words, { operands: args.map((word) => valueOf(word) ?? word), flags })];
}

/** Spells out each flag that is the first word of only one of the command's flags, as `--dns` is of `--dns-servers`. */
function withFullFlags(argv: readonly string[], { flags }: Command): string[] {
  return argv.map((word) =>
    word.replace(/^--([a-z]+)(?==|$)/, (typed, start: string) => {
      const [only, another] = flags.filter(({ name }) => name.split('-')[0] === start);
      return only && !another ? `--${only.name}` : typed;
    }),
  );
}

/** Returns the flags of a line, or undefined if the command refuses that line. */
function flagsIn(line: ParsedLine, command: Command): Input['flags'] | undefined {
  try {
    return inputOf(command, canonicalArguments({ ...line, wantsHelp: false }, command)).flags;
  } catch (error) {
    if (error instanceof PoolError) return undefined;
    throw error;
  }
}
