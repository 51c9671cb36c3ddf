import type { Flag } from '../parse/flag.ts';
import { type Input, flagError } from '../parse/input.ts';

export const IF_MATCH_FLAG: Flag = {
  name: 'if-match',
  kind: 'text',
  help: 'Only if it is unchanged: the ETag from network show --json',
};

/** The ETag without its quotes, which a shell would remove. */
export function shownEtag(etag: string): string {
  return etag.replaceAll('"', '');
}

/** The value of the header If-Match. @throws PoolError `usage` */
export function ifMatchHeader(input: Input): string | undefined {
  const text = input.text('if-match')?.replaceAll('"', '');
  if (text === undefined || text === '*') return text;
  if (!/^\w+$/.test(text)) throw flagError('if-match', `must be an ETag from network show --json, not ${text}`);
  return `"${text}"`;
}
