import { PoolError } from '../../errors.ts';
import { type Command, flagsOf } from '../command.ts';
import type { Flag } from './flag.ts';
import { isHelp } from './find-command.ts';
import { didYouMean } from './suggest.ts';

/**
 * Rewrites the flags and operands of a command in the one form that leaves nothing to guess: `-k 3 x` becomes
 * `--count=3 -- x`. A value may begin with a hyphen if a digit follows (`-k -1`), so that its error names the flag.
 *
 * @throws PoolError `usage` for an unknown flag, or one without its value
 */
export function normalize(rest: readonly string[], command: Command): string[] {
  const known = flagsOf(command);
  const flags: string[] = [];
  const operands: string[] = [];
  const words = [...rest];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    if (word === '--') operands.push(...words.splice(0));
    else if (word === '-' || !word.startsWith('-')) operands.push(word);
    else if (isHelp(word)) flags.push('--help');
    else {
      const { flag, value, more } = readFlag(word, known, command);
      if (more !== undefined) words.unshift(more);
      if (flag.kind === 'switch') flags.push(switchOf(flag, value));
      else flags.push(`--${flag.name}=${value ?? valueOf(flag, words)}`);
    }
  }
  if (!flags.includes('--help')) checkOperands(operands, command);
  return [...flags, '--', ...operands];
}

function checkOperands(operands: readonly string[], { words, operand = '', examples = [], isHidden }: Command): void {
  const declared = operand.split(' ').filter((name) => name !== '');
  const missing = declared.slice(operands.length).find((name) => name.startsWith('<'));
  if (missing !== undefined) {
    const example = examples[0] === undefined ? `see ippool ${words} --help` : `for example, ippool ${examples[0]}`;
    throw new PoolError('usage', `ippool ${words} needs ${missing}: ${example}`, { field: missing });
  }
  // A shell that completes a line also sends the word that is not begun yet.
  if (isHidden !== true && operands.includes('')) {
    throw new PoolError('usage', `ippool ${words} got an empty word: is a shell variable unset?`, { field: operand });
  }
  const extra = operand.endsWith('...') ? undefined : operands[declared.length];
  if (extra !== undefined) throw new PoolError('usage', `Unexpected word ${extra}: see ippool ${words} --help`);
}

interface ReadFlag {
  readonly flag: Flag;
  readonly value: string | undefined;
  /** The rest of a group of short flags: `-qa` is `-q -a`. */
  readonly more?: string;
}

function readFlag(word: string, known: readonly Flag[], command: Command): ReadFlag {
  const [, long, value] = /^--([^=]+)(?:=([^]*))?$/.exec(word) ?? [];
  if (long !== undefined) {
    const find = (name: string) => known.find((flag) => flag.name === name || flag.alias === name);
    const flag = find(long);
    if (flag) return { flag, value: value === '' ? checkedEmpty(flag) : value };
    const negated = long.startsWith('no-') ? find(long.slice(3)) : undefined;
    if (negated?.kind === 'switch') return { flag: negated, value: 'false' };
    if (negated) throw needsValue(negated);
  } else {
    const flag = known.find(({ short }) => short === word[1]);
    const tail = word.slice(2);
    if (flag?.kind === 'switch') return { flag, value: undefined, ...(tail === '' ? {} : { more: `-${tail}` }) };
    if (flag && tail === '=') return { flag, value: checkedEmpty(flag) };
    if (flag) return { flag, value: tail === '' ? undefined : tail.replace(/^=/, '') };
  }
  const name = word.replace(/=[^]*$/, '');
  const hint = didYouMean(
    name,
    known.map((flag) => `--${flag.name}`),
  );
  throw new PoolError('usage', `Unknown flag ${name}${hint || `: see ippool ${command.words} --help`}`, {
    field: name,
  });
}

function switchOf({ name }: Flag, value: string | undefined): string {
  if (value === undefined || value === 'true') return `--${name}`;
  if (value === 'false') return `--no-${name}`;
  throw new PoolError('usage', `--${name} is a switch and takes no value: ${value}`, { field: `--${name}` });
}

function valueOf(flag: Flag, words: string[]): string {
  const [next] = words;
  if (next === undefined || /^-[^\d]/.test(next)) throw needsValue(flag);
  words.shift();
  return next === '' ? checkedEmpty(flag) : next;
}

/** An unset shell variable must not mean "everything" or "no owner". */
function checkedEmpty({ name, allowsEmpty }: Flag): string {
  if (allowsEmpty === true) return '';
  throw new PoolError('usage', `--${name} has an empty value: is a shell variable unset?`, { field: `--${name}` });
}

function needsValue({ name }: Flag): PoolError {
  return new PoolError('usage', `--${name} needs a value; write --${name}=… if it begins with a hyphen`, {
    field: `--${name}`,
  });
}
