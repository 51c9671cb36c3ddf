import { shortDigestOf } from '../../base/collections/short-digest.ts';

// The names of networks and VRFs have stricter rules than those of providers; see api/schema.ts.

const NAME_LENGTH = 64;
const SUFFIX_LENGTH = 6;
const VALID_NAME = /^[A-Za-z0-9](?:[A-Za-z0-9._-]{0,62}[A-Za-z0-9])?$/;

/** Converts a text to the closest valid name for a network or VRF. Returns undefined if the text has no ASCII letter or digit. */
export function toName(text: string): string | undefined {
  if (VALID_NAME.test(text)) return text;
  const name = /[A-Za-z0-9](?:.*[A-Za-z0-9])?/.exec(text.replace(/[^\w.]+/g, '-'))?.[0];
  return name === undefined || name.length <= NAME_LENGTH ? name : withSuffix(name, text);
}

/** Appends a short digest of `source` to a name, within the maximum length. */
export function withSuffix(name: string, source: string): string {
  return `${name.slice(0, NAME_LENGTH - SUFFIX_LENGTH - 1)}-${shortDigestOf(source).slice(-SUFFIX_LENGTH)}`;
}
