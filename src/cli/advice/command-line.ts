import { shellWord } from '../../base/shell-quote.ts';
import type { Input } from '../parse/input.ts';

/** Builds a command line for the user to run, from the operands and flags that they typed. The value of --token is masked. */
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
