import { shellWord } from '../shell-quote.ts';
import type { Input } from './parse/input.ts';

/** A command that the user can run, with the operands and flags of one that they have typed. A token is not repeated. */
export function commandLine(
  words: string,
  { operands, flags }: Pick<Input, 'operands' | 'flags'>,
  added: readonly string[] = [],
): string {
  const given = Object.entries(flags).flatMap(([name, values]) =>
    [values ?? []].flat().flatMap((value) => {
      if (typeof value === 'boolean') return value ? `--${name}` : `--no-${name}`;
      return `--${name}=${name === 'token' ? 'TOKEN' : value}`;
    }),
  );
  return ['ippool', ...words.split(' '), ...operands, ...given, ...added].map(shellWord).join(' ');
}
