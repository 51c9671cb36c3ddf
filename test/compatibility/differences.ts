import { readFileSync } from 'node:fs';
import { parse } from 'yaml';

/** The deliberate breaks, by the words with which CHANGELOG.md names each. The values are patterns for the comparison's reports. */
export type Differences = Readonly<Record<string, readonly string[]>>;

export function readDifferences(): Differences {
  return (parse(readFileSync(new URL('differences.yaml', import.meta.url), 'utf8')) as Differences | null) ?? {};
}

/** The reported breaks that are not deliberate. */
export function unlisted(breaks: readonly string[], differences: Differences): string[] {
  const patterns = Object.values(differences).flatMap((list) => list.map((pattern) => new RegExp(`^(?:${pattern})`)));
  return breaks.filter((text) => !patterns.some((pattern) => pattern.test(text)));
}

/** The deliberate breaks that the changelog's newest section does not name. Its line breaks count as spaces. */
export function unannounced(differences: Differences, changelog: string): string[] {
  const [, newest = ''] = changelog.split(/^## /m);
  const text = newest.replaceAll(/\s+/g, ' ');
  return Object.keys(differences).filter((words) => !text.includes(words));
}
