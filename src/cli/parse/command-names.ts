import { PoolError } from '../../base/errors.ts';
import type { Command } from '../command.ts';
import { didYouMean } from './suggest.ts';

export function commandNamed(name: string, commands: readonly Command[]): Command | undefined {
  return commands.find(({ words, aliases }) => words === name || aliases?.includes(name) === true);
}

/** The first word of a command's name: `network` for `network add`. */
export function nounOf(name: string): string {
  return name.replace(/ .*/, '');
}

/** The error for words that name no command: a misspelled command, or a noun such as `network` without a verb. */
export function unknownCommandError([noun = '', verb]: readonly string[], commands: readonly Command[]): PoolError {
  const visible = commands.filter(({ isHidden }) => isHidden !== true);
  const names = visible.flatMap(({ words, aliases = [] }) => [words, ...aliases]);
  const verbs = verbsOf(noun, names);
  if (verbs.length === 0) {
    const hint = didYouMean(noun, [...new Set(names.map(nounOf))]);
    return new PoolError('usage', `Unknown command ${noun}${hint || ': see ippool --help'}`);
  }
  const withoutAliases = visible.map(({ words }) => words);
  const listed = verbsOf(noun, withoutAliases).join(', ');
  if (verb === undefined) return new PoolError('usage', `ippool ${noun} needs a verb: ${listed}`);
  const hint = didYouMean(verb, verbs) || `: the verbs are ${listed}`;
  return new PoolError('usage', `Unknown command ${noun} ${verb}${hint}`);
}

function verbsOf(noun: string, names: readonly string[]): string[] {
  return names.flatMap((name) => (name.startsWith(`${noun} `) ? [name.slice(noun.length + 1)] : []));
}
