import { quotedExcerpt } from '../../base/input/file-error.ts';
import { dnsName, MAX_ALIASES } from '../../base/net/host-name.ts';

// Parses aliases and PTR names. Users' files may have anything in these columns, such as `yes` under the heading PTR, so an invalid
// value is dropped and the row's address is still imported.

/** Returns the words that are valid aliases. @param changes receives a note on the words that are left out */
export function aliasesAmong(words: readonly string[], changes: string[]): string[] | undefined {
  const aliases = words.filter((word) => dnsName(word) !== undefined).slice(0, MAX_ALIASES);
  const others = words.filter((word) => !aliases.includes(word));
  if (others.length > 0) {
    changes.push(
      `without aliases ${quotedExcerpt(others.join(' '))}: expected at most ${MAX_ALIASES} names of letters, digits, hyphens, and dots`,
    );
  }
  return aliases.length === 0 ? undefined : aliases;
}

/** Returns the cell if it is a valid PTR name. @param changes receives a note if it is left out */
export function ptrIn(cell: string, changes: string[]): string | undefined {
  if (dnsName(cell)?.includes('.')) return cell;
  changes.push(`without ptr ${quotedExcerpt(cell)}: expected a fully qualified name such as mail.example.org`);
  return undefined;
}
