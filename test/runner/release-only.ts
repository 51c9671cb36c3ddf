import { readFileSync } from 'node:fs';

/** The test files that CI runs only for a release. The list is plain text, because .ci/run reads it too. */
export const RELEASE_ONLY: readonly string[] = readFileSync(new URL('release-only.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'));
