import { quoted } from '../input/file-error.ts';
import { dnsName, MAX_ALIASES } from '../net/host-name.ts';

// People's files have anything in these places, such as `yes` under the heading PTR. That must not cost a row its address.

/** The words that can be aliases. @param changes receives what is left out */
export function aliasesAmong(words: readonly string[], changes: string[]): string[] | undefined {
  const aliases = words.filter((word) => dnsName(word) !== undefined).slice(0, MAX_ALIASES);
  const others = words.filter((word) => !aliases.includes(word));
  if (others.length > 0)
    changes.push(
      `without aliases ${quoted(others.join(' '))}: expected at most ${MAX_ALIASES} names of letters, digits, hyphens, and dots`,
    );
  return aliases.length === 0 ? undefined : aliases;
}

/** @param changes receives what is left out */
export function ptrIn(cell: string, changes: string[]): string | undefined {
  if (dnsName(cell)?.includes('.')) return cell;
  changes.push(`without ptr ${quoted(cell)}: expected a fully qualified name such as mail.example.org`);
  return undefined;
}
