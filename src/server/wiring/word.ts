import { randomBytes } from 'node:crypto';

/** Returns a new random string, for use as a unique ID. */
export function word(): string {
  return randomBytes(8).toString('hex');
}
