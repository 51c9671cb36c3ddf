import { PoolError } from '../../base/errors.ts';
import { type Command, flagsOf } from '../command.ts';
import type { Flag } from './flag.ts';
import { flagError } from './input.ts';
import { nearest } from './suggest.ts';

/** Flags that people try, and the flags that they may mean. */
const FLAG_SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map([
  ['--name', ['--hostname', '--reason']],
  ['--dns-name', ['--hostname']],
  ['--address', ['--ip']],
  ['--subnet', ['--network', '--cidr']],
  ['--pool', ['--network']],
  ['--gw', ['--gateway']],
  ['--format', ['--output']],
  ['--output', ['--out']],
  ['--number', ['--count']],
  ['--expires', ['--ttl']],
  ['--lease', ['--ttl']],
  ['--duration', ['--ttl']],
  ['--nameserver', ['--dns-servers']],
  ['--file', ['--out', '--from']],
  ['--desc', ['--description', '--reason']],
  ['--comment', ['--description', '--reason']],
  ['--note', ['--description', '--reason']],
  ['--hypervisor', ['--host', '--to']],
  ['--host', ['--to']],
  ['--available', ['--free']],
  ['--interface', ['--nic']],
  ['--iface', ['--nic']],
]);

export type LineToken =
  | {
      readonly kind: 'operand';
      readonly text: string;
      /**
       * `dashes` if the operand comes after `--`, and so cannot name a command; `switch` if it directly follows a short switch such as
       * `-q`.
       */
      readonly after: 'dashes' | 'switch' | undefined;
    }
  | { readonly kind: 'flag'; readonly flag: Flag; readonly value: string | undefined }
  | { readonly kind: 'unknown'; readonly name: string; readonly value: string | undefined }
  | { readonly kind: 'help' };

/** A parsed command line. It may have errors: {@link canonicalArguments} reports them. */
export interface ParsedLine {
  /** Undefined if the line names no command. */
  readonly command: Command | undefined;
  /** The words that are neither flags, nor values of flags, nor the name of the command. */
  readonly operands: readonly string[];
  readonly wantsHelp: boolean;
  readonly tokens: readonly LineToken[];
}

/**
 * Parses a command line, which may be incomplete.
 *
 * Flags may come before the command, and only the command knows which of them take a value: `-f` is a switch of `audit` and has a value in
 * `export`. So the line is tokenized with the flags of each candidate command, until its first operands are that command's name.
 *
 * @param fallback the command whose flags apply if the line names no command
 */
export function parseLine(argv: readonly string[], commands: readonly Command[], fallback?: Command): ParsedLine {
  const candidates = commands
    .flatMap((command) =>
      [command.words, ...(command.aliases ?? [])].map((name) => ({ command, name: name.split(' ') })),
    )
    .filter(({ name }) => name.every((word) => argv.includes(word)))
    .sort((a, b) => b.name.length - a.name.length); // `plan list` before `plan`
  for (const { command, name } of candidates) {
    const tokens = withoutName(tokenize(argv, flagsOf(command), commands), name);
    if (tokens) return lineOf(command, tokens);
  }
  return lineOf(undefined, tokenize(argv, fallback ? flagsOf(fallback) : [], commands));
}

function lineOf(command: Command | undefined, tokens: readonly LineToken[]): ParsedLine {
  const operands = tokens.flatMap((token) => (token.kind === 'operand' ? [token.text] : []));
  return { command, operands, wantsHelp: tokens.some(({ kind }) => kind === 'help'), tokens };
}

/**
 * Removes the name of a command from the first operands, or returns undefined if they are not that name. An operand that follows a short
 * switch may come before the name, as in `-q root token create`.
 */
function withoutName(tokens: readonly LineToken[], name: readonly string[]): LineToken[] | undefined {
  const expected = [...name];
  const rest: LineToken[] = [];
  for (const token of tokens) {
    if (token.kind !== 'operand' || expected.length === 0) rest.push(token);
    else if (token.text === expected[0] && token.after !== 'dashes') expected.shift();
    else if (token.after === 'switch' && !name.includes(token.text)) rest.push(token);
    else return undefined;
  }
  return expected.length === 0 ? rest : undefined;
}

export function tokenize(argv: readonly string[], flags: readonly Flag[], commands: readonly Command[]): LineToken[] {
  const tokens: LineToken[] = [];
  const words = [...argv];
  // A word such as `-1` counts as a value, so that the error for `-k -1` names the flag instead of an unknown flag `-1`.
  const takeValue = () => (/^-\D/.test(words[0] ?? '') ? undefined : words.shift());

  let after: 'switch' | undefined;
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const { name, value, rest } = splitFlag(word, flags);
    const flag = flags.find((each) => spellingsOf(each).includes(name));
    const negated = flags.find((each) => spellingsOf(each).includes(name.replace(/^--no-/, '--')));

    if (word === '--') {
      tokens.push(...words.splice(0).map((text) => ({ kind: 'operand', text, after: 'dashes' }) as const));
    } else if (word === '-' || !word.startsWith('-')) {
      tokens.push({ kind: 'operand', text: word, after });
    } else if (word === '-h' || word === '--help') {
      tokens.push({ kind: 'help' });
    } else if (flag) {
      tokens.push({ kind: 'flag', flag, value: value ?? (flag.kind === 'switch' ? 'true' : takeValue()) });
    } else if (negated) {
      tokens.push({ kind: 'flag', flag: negated, value: negated.kind === 'switch' ? 'false' : undefined });
    } else {
      // Take the value of an unknown flag too. In `--sever URL list`, this finds the command, so the error can suggest one of its flags.
      tokens.push({ kind: 'unknown', name, value: value ?? (mayTakeValue(name, commands) ? takeValue() : undefined) });
    }

    if (rest !== undefined) words.unshift(rest);
    after = flag?.kind === 'switch' && !name.startsWith('--') ? 'switch' : undefined;
  }
  return tokens;
}

/** Splits `--count=3`, `-k=3`, and `-k3` into name and value, and a group of short flags such as `-qa` into `-q` and `-a`. */
function splitFlag(word: string, flags: readonly Flag[]): { name: string; value?: string | undefined; rest?: string } {
  const short = /^-[^-]./s.test(word) ? flags.find((flag) => flag.short === word[1]) : undefined;
  if (short?.kind === 'switch') return { name: word.slice(0, 2), rest: `-${word.slice(2)}` };
  if (short) return { name: word.slice(0, 2), value: word.slice(2).replace(/^=/, '') };
  const [, name = word, value] = /^([^=]+)=(.*)$/s.exec(word) ?? [];
  return { name, value };
}

function spellingsOf({ name, alias, short }: Flag): string[] {
  return [`--${name}`, ...(alias === undefined ? [] : [`--${alias}`]), ...(short === undefined ? [] : [`-${short}`])];
}

/** Guesses whether an unknown flag takes a value. It does, unless it begins with `--no-` or is a long switch of some command. */
function mayTakeValue(name: string, commands: readonly Command[]): boolean {
  const isSwitch = (flag: Flag) => flag.kind === 'switch' && `--${flag.name}` === name;
  return !name.startsWith('--no-') && !commands.some((command) => flagsOf(command).some(isSwitch));
}

/**
 * Checks a line, and returns its flags and operands in the one form that sade cannot misread: `-k 3 x` becomes `--count=3 -- x`.
 * A line that asks for help may have any operands, and `--all`.
 *
 * @throws PoolError `usage` for an unknown flag, a missing or empty value, or the wrong number of operands
 */
export function canonicalArguments({ tokens, operands, wantsHelp }: ParsedLine, command: Command): string[] {
  const flags = tokens.flatMap((token) => {
    if (token.kind === 'unknown' && wantsHelp && token.name === '--all') return [];
    if (token.kind === 'unknown') throw unknownFlagError(token.name, command);
    return token.kind === 'flag' ? [canonicalFlag(token.flag, token.value)] : [];
  });
  if (!wantsHelp) checkOperands(operands, command);
  return [...flags, '--', ...operands];
}

function canonicalFlag({ name, kind, allowsEmpty }: Flag, value: string | undefined): string {
  if (value === undefined) throw flagError(name, `needs a value; write --${name}=VALUE if it begins with a hyphen`);
  // An unset shell variable must not mean "everything" or "no owner".
  if (value === '' && allowsEmpty !== true) throw flagError(name, 'has an empty value: is a shell variable unset?');
  if (kind !== 'switch') return `--${name}=${value}`;
  if (value === 'true') return `--${name}`;
  if (value === 'false') return `--no-${name}`;
  throw flagError(name, `is a switch and takes no value: ${value}`);
}

function checkOperands(operands: readonly string[], command: Command): void {
  const { words, operand = '', examples = [], isHidden, surplusOperandError } = command;
  const declared = operand.split(' ').filter((name) => name !== '');
  const missing = declared.slice(operands.length).find((name) => name.startsWith('<'));
  if (missing !== undefined) {
    const example = examples[0] === undefined ? `see ippool ${words} --help` : `for example, ippool ${examples[0]}`;
    throw new PoolError('usage', `ippool ${words} needs ${missing}: ${example}`, { field: missing });
  }
  // Hidden commands may have an empty operand, because shell completion passes an empty last word to `__complete`.
  if (isHidden !== true && operands.includes('')) {
    throw new PoolError('usage', `ippool ${words} got an empty argument: is a shell variable unset?`, {
      field: operand,
    });
  }
  const extra = operand.endsWith('...') ? undefined : operands[declared.length];
  if (extra !== undefined) {
    throw new PoolError('usage', surplusOperandError ?? `Unexpected argument ${extra}: ${helpFor(command)}`);
  }
}

function helpFor({ words, examples: [example] = [] }: Command): string {
  return `see ippool ${words} --help${example === undefined ? '' : `. Example: ippool ${example}`}`;
}

function unknownFlagError(name: string, command: Command): PoolError {
  const own = command.unknownFlagHints?.[name];
  const meant = flagMeantBy(name, command);
  const hint = own === undefined && meant !== undefined ? `. Did you mean ${meant}?` : `: ${own ?? helpFor(command)}`;
  return new PoolError('usage', `Unknown flag ${name}${hint}`, { field: name });
}

/** Returns the command's flag of which `name` is a synonym, a misspelling, the start, or a longer form, as `--vlan-id` is. */
export function flagMeantBy(name: string, command: Command): string | undefined {
  const known = flagsOf(command).map((flag) => `--${flag.name}`);
  // A name of two letters is too short to tell a misspelling from another word.
  const similar = name.length > '--ip'.length ? nearest(name, known) : undefined;
  const synonymOf = (word: string) => [word, ...(FLAG_SYNONYMS.get(word) ?? [])].find((flag) => known.includes(flag));
  return synonymOf(name) ?? similar ?? synonymOf(name.replace(/\b-.*/, ''));
}
