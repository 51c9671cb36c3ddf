// Where ippool is installed on this host.
import { isUtf8 } from 'node:buffer';
import { existsSync, lstatSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { replaceLink, rewriteFile } from './files.ts';
import type { SetupStep } from './steps.ts';

/** The paths of an installation by npm. The units in config/ refer to this program, and a tarball installation is linked there too. */
export const LOCAL = { program: '/usr/local/bin/ippool', folder: '/usr/local/lib/node_modules/ippool' } as const;
export const PACKAGE = { program: '/usr/bin/ippool', folder: '/usr/lib/ippool' } as const;

/** Whether this process is the ippool of the Debian package. */
export function isPackaged(): boolean {
  return process.execPath.startsWith(`${PACKAGE.folder}/`);
}

/** Returns the program for the units to run. A git checkout is not used: it may move, and the service's sandbox hides home folders. */
export function installedProgram(): string | undefined {
  return isPackaged() ? PACKAGE.program : [LOCAL.program, PACKAGE.program].find((path) => existsSync(path));
}

/** Replaces the paths of an installation by npm with those of the package. */
export function withPackagePaths(text: string): string {
  return text
    .replaceAll(`${LOCAL.folder}/config/`, `${PACKAGE.folder}/config/`)
    .replaceAll(new RegExp(`${RegExp.escape(LOCAL.program)}(?![\\w.-])`, 'g'), PACKAGE.program);
}

/** Returns a step that replaces the paths of an npm installation with those of the Debian package, in a user's file or symbolic link. */
export function repointingSteps(path: string): SetupStep[] {
  if (!isPackaged()) return [];
  const stats = lstatSync(path);
  const former = stats.isSymbolicLink() ? readlinkSync(path) : stats.isFile() ? plainTextOf(path) : '';
  const wanted = withPackagePaths(former);
  if (wanted === former) return [];
  const run = () => (stats.isSymbolicLink() ? replaceLink(path, wanted) : rewriteFile(path, wanted));
  return [{ text: `Point ${path} to the package`, run }];
}

/** Reads a file as text. Returns an empty string if it is not valid UTF-8, because rewriting it would corrupt it. */
function plainTextOf(path: string): string {
  const bytes = readFileSync(path);
  return isUtf8(bytes) ? bytes.toString() : '';
}

/** @returns the cause and the remedy, if another installation hides the package's `ippool` on the PATH */
export function shadowingProgram(): [what: string, remedy: string] | undefined {
  if (!isPackaged() || !existsSync(LOCAL.program) || realpathSync(LOCAL.program) === PACKAGE.program) return undefined;
  return [
    `${LOCAL.program} is another installation, which comes before the package on the PATH`,
    existsSync(LOCAL.folder) ? 'npm uninstall --global --prefix /usr/local ippool' : `rm ${LOCAL.program}`,
  ];
}
