import sade, { type Sade } from 'sade';
import type { Raw } from '../../config/setting-values.ts';
import { type Command, flagsOf } from '../command.ts';
import { wrap } from '../help/wrap.ts';
import type { Flag } from './flag.ts';
import { Input } from './input.ts';

/** Spaces before a flag in sade's help, and between the longest flag and the descriptions. */
const INDENT = 4;
/** Longer lines are wrapped even in a pipe. */
const MAX_WIDTH = 120;

/** A sade program with one command. Registering all commands would take longer than most of them run. */
function programOf({ words, operand, aliases = [] }: Command): Sade {
  return sade('ippool').command(operand === undefined ? words : `${words} ${operand}`, '', { alias: [...aliases] });
}

/** Lets sade collect the values of a command's flags. @param args in the form of `canonicalArguments` */
export function inputOf(command: Command, args: readonly string[]): Input {
  const flags = flagsOf(command);
  const parsed = programOf(command).parse(['node', 'ippool', ...command.words.split(' '), ...args], {
    lazy: true,
    string: flags.filter(({ kind }) => kind !== 'switch').map(({ name }) => name),
    boolean: flags.filter(({ kind }) => kind === 'switch').map(({ name }) => name),
  });
  const { _: others, ...values } = parsed.args.at(-1) as unknown as Raw & { _: string[] };
  // sade takes one word for each declared operand, and undefined for a missing one.
  const declared = (parsed.args.slice(0, -1) as (string | undefined)[]).flatMap((word) => word ?? []);
  return new Input(values, [...declared, ...others]);
}

/** The help page of a command, as sade lays it out. @param available columns of the terminal */
export function helpPage(command: Command, available: number): string {
  const columns = Math.min(MAX_WIDTH, available);
  const flags = flagsOf(command);
  const program = programOf(command).describe([wrap(command.help, INDENT, columns)]);
  const indent = INDENT + Math.max(...['-h, --help', ...flags.map(namesOf)].map(({ length }) => length)) + INDENT;
  for (const flag of flags) {
    const { help, fallback } = flag;
    const text = fallback === undefined ? help : `${help}  (default ${fallback})`;
    program.option(namesOf(flag), wrap(text, indent, columns));
  }
  for (const example of command.examples ?? []) program.example(example);
  return captureLog(() => program.help(command.words));
}

/** Returns what a function logs. */
function captureLog(print: () => void): string {
  /* eslint-disable ippool/no-console -- sade prints its help with console.log, and has no function that returns the text */
  const log = console.log;
  let text = '';
  console.log = (line: string) => (text += `${line}\n`);
  try {
    print();
  } finally {
    console.log = log;
  }
  /* eslint-enable ippool/no-console */
  return text;
}

function namesOf({ name, short }: Flag): string {
  return short === undefined ? `--${name}` : `-${short}, --${name}`;
}
