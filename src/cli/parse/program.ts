import sade, { type Sade } from 'sade';
import type { Raw } from '../../config/setting-values.ts';
import { type Command, flagsOf } from '../command.ts';
import { Input } from './input.ts';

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
