import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import { RUN_SETUP } from './cache.ts';

/**
 * For the `skip` of a test that needs programs: what is missing, or false when nothing is missing.
 *
 * @param packages Debian package of each command
 * @throws Error with the same text when CI is set: no test is skipped there
 */
export function missingTools(packages: Readonly<Record<string, string>>): string | false {
  const missing = Object.keys(packages).filter((command) => pathOf(command) === undefined);
  if (missing.length === 0) return false;
  const names = [...new Set(missing.map((command) => packages[command]))];
  const remedy = `Not found: ${missing.join(', ')} (Debian packages: ${names.join(' ')}). ${RUN_SETUP}`;
  if (process.env.CI) throw new Error(remedy);
  return remedy;
}

/**
 * The same for a program that may be in the cache.
 *
 * @param find throws an error that says what is missing
 */
export function missingProgram(find: () => unknown): string | false {
  try {
    find();
    return false;
  } catch (error) {
    if (process.env.CI) throw error;
    return (error as Error).message;
  }
}

/** The path of a command, resolved as the shell does. */
export function pathOf(command: string): string | undefined {
  return (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, command))
    .find((path) => {
      try {
        accessSync(path, constants.X_OK);
        return true;
      } catch {
        return false;
      }
    });
}
