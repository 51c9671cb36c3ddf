import sade, { type Sade } from 'sade';
import { packageVersion } from '../../host/version.ts';
import type { Command } from '../command.ts';
import type { Flag } from './flag.ts';
import { wrap } from '../help/wrap.ts';

/** Spaces before a flag in sade's help, and between the longest flag and the texts. */
const INDENT = 4;

/**
 * Describes one command to sade, which parses its line and prints its help. All commands would take longer than most runs.
 *
 * @param flags that its help lists; sade does not need them to parse a line
 */
export function programOf(command: Command, flags: readonly Flag[]): Sade {
  const { words, operand, help, aliases = [], examples = [] } = command;
  const program = sade('ippool').version(packageVersion());
  program.command(operand === undefined ? words : `${words} ${operand}`, wrap(help, INDENT), { alias: [...aliases] });
  const column = INDENT + Math.max(...['-h, --help', ...flags.map(namesOf)].map(({ length }) => length)) + INDENT;
  for (const flag of flags) {
    const { help: text, fallback } = flag;
    program.option(namesOf(flag), wrap(fallback === undefined ? text : `${text}  (default ${fallback})`, column));
  }
  for (const example of examples) program.example(example);
  return program;
}

function namesOf({ name, short }: Flag): string {
  return short === undefined ? `--${name}` : `-${short}, --${name}`;
}
