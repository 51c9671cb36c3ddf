import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { SetupStep } from './steps.ts';

export const SETTINGS_FOLDER = '/etc/ippool';

export function readTextIfExists(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}

export function jsonText(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}

/** Replaces a file atomically and durably, whatever the umask is. */
export function writeSetupFile(path: string, text: string, mode = 0o644): void {
  const folder = dirname(path);
  if (mkdirSync(folder, { recursive: true }) !== undefined) chmodSync(folder, 0o755);
  const temporary = temporaryFor(path);
  writeFileSync(temporary, text, { mode: 0o600, flush: true });
  chmodSync(temporary, mode);
  renameSync(temporary, path);
}

/** Like {@link writeSetupFile}, but keeps the mode of an existing file, which the user may have written. */
export function rewriteFile(path: string, text: string): void {
  writeSetupFile(path, text, statSync(path, { throwIfNoEntry: false })?.mode);
}

export function replaceLink(path: string, target: string): void {
  const temporary = temporaryFor(path);
  symlinkSync(target, temporary);
  renameSync(temporary, path);
}

/** Returns the path of a temporary file in the same folder, and removes any leftover file at that path. */
function temporaryFor(path: string): string {
  const temporary = join(dirname(path), `.${basename(path)}.tmp`);
  rmSync(temporary, { force: true });
  return temporary;
}

export function isWritten(path: string, text: string, mode = 0o644): boolean {
  return readTextIfExists(path) === text && (statSync(path).mode & 0o777) === mode;
}

export function writeSteps(path: string, text: string): SetupStep[] {
  return readTextIfExists(path) === text ? [] : [{ text: `Write ${path}`, run: () => writeSetupFile(path, text) }];
}

export function removeSteps(...paths: readonly string[]): SetupStep[] {
  return paths
    .filter((path) => existsSync(path))
    .map((path) => ({ text: `Remove ${path}`, run: () => rmSync(path, { recursive: true }) }));
}

/** Returns a file's modification time in milliseconds since 1970, or 0 if the file is missing. */
export function changedAt(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
