import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const FIRST_JOURNAL = 'journal-0.jsonl';

/**
 * Whether a server would create a new pool in a data folder. A journal with only its header counts as unused, because a failed start may
 * leave one behind. A folder that cannot be read does not, because opening the journal reports that error.
 */
export function isUnusedFolder(dir: string): boolean {
  try {
    return readdirSync(dir)
      .filter((name) => /^(?:journal|snapshot)-/.test(name))
      .every((name) => name === FIRST_JOURNAL && !/\n./.test(readFileSync(join(dir, name), 'latin1')));
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}
