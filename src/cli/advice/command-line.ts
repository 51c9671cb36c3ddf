import { shellWord } from '../../base/shell-quote.ts';
import { CONNECTION_FLAGS } from '../command.ts';
import type { Input } from '../parse/input.ts';

/** Builds a command line for the user to run, from the operands and flags that they typed. The value of --token is masked. */
export function commandLine(
  words: string,
  { operands, flags }: Pick<Input, 'operands' | 'flags'>,
  added: readonly string[] = [],
): string {
  return ['ippool', ...words.split(' '), ...operands, ...flagWordsOf(flags), ...added].map(shellWord).join(' ');
}

function flagWordsOf(flags: Input['flags']): string[] {
  return Object.entries(flags).flatMap(([name, values]) =>
    [values ?? []].flat().flatMap((value) => {
      if (typeof value === 'boolean') return value ? `--${name}` : `--no-${name}`;
      return `--${name}=${name === 'token' ? 'TOKEN' : value}`;
    }),
  );
}

/** The flags that a suggested command needs to reach the same service as the command that the user has typed. */
export function connectionFlagsOf({ flags }: Input): Input['flags'] {
  return Object.fromEntries(CONNECTION_FLAGS.map(({ name }) => [name, flags[name]]));
}

/** Builds a line for the same VRF and service as the command that the user has typed. */
export function lineInVrf(input: Input, words: string, ...operands: string[]): string {
  return commandLine(words, { operands, flags: { vrf: input.flags.vrf, ...connectionFlagsOf(input) } });
}

/** Offers command lines. No punctuation follows the last one, so that it can be copied. */
export function didYouMeanLines(lines: readonly string[]): string {
  return `Did you mean: ${lines.join(', or: ')}`;
}
