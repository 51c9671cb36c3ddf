import sade, { type Sade } from 'sade';
import { type Command, flagsOf } from '../command.ts';
import { wrap } from '../help/wrap.ts';
import type { Flag } from './flag.ts';

/** Spaces before a flag in sade's help, and between the longest flag and the descriptions. */
const INDENT = 4;

/** A sade program with one command. Registering all commands would take longer than most of them run. */
export function programOf({ words, operand, aliases = [] }: Command): Sade {
  return sade('ippool').command(operand === undefined ? words : `${words} ${operand}`, '', { alias: [...aliases] });
}

/** The help page of a command, as sade lays it out. @param columns the width to wrap at */
export function helpPage(command: Command, columns: number): string {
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

/** sade prints its help with `console.log`, and has no function that returns the text. */
function captureLog(print: () => void): string {
  const log = console.log;
  let text = '';
  console.log = (line: string) => (text += `${line}\n`);
  try {
    print();
  } finally {
    console.log = log;
  }
  return text;
}

function namesOf({ name, short }: Flag): string {
  return short === undefined ? `--${name}` : `-${short}, --${name}`;
}
