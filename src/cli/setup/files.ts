import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { dirname } from 'node:path';
import { replaceFileSync, replaceWith } from '../../base/process/replace-file.ts';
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
  replaceFileSync(path, text, { mode, ignoresUmask: true, isHidden: true });
}

/** Like {@link writeSetupFile}, but keeps the mode of an existing file, which the user may have written. */
export function rewriteFile(path: string, text: string): void {
  writeSetupFile(path, text, statSync(path, { throwIfNoEntry: false })?.mode);
}

export function replaceLink(path: string, target: string): void {
  replaceWith(path, { isHidden: true }, (temporary) => symlinkSync(target, temporary));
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

/** Whether a path leads to an executable file that is not empty. */
export function isRunnable(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && stats.isFile() && stats.size > 0 && (stats.mode & 0o111) !== 0;
}
