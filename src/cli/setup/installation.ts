// Where ippool is installed on this host.
import { isUtf8 } from 'node:buffer';
import { existsSync, lstatSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { replaceLink, rewriteFile } from './files.ts';
import type { Step } from './steps.ts';

/** The installation by npm. The units in config/ name this program, and the tarball is linked there too. */
export const LOCAL = { program: '/usr/local/bin/ippool', folder: '/usr/local/lib/node_modules/ippool' } as const;
export const PACKAGE = { program: '/usr/bin/ippool', folder: '/usr/lib/ippool' } as const;

/** Whether this process is the ippool of the Debian package. */
export function isPackaged(): boolean {
  return process.execPath.startsWith(`${PACKAGE.folder}/`);
}

/** The program for the units. A checkout will not do: it may move, and the sandbox of the service hides home folders. */
export function installedProgram(): string | undefined {
  return isPackaged() ? PACKAGE.program : [LOCAL.program, PACKAGE.program].find((path) => existsSync(path));
}

/** Replaces the paths of an installation by npm with those of the package. */
export function withPackagePaths(text: string): string {
  return text
    .replaceAll(`${LOCAL.folder}/config/`, `${PACKAGE.folder}/config/`)
    .replaceAll(new RegExp(`${LOCAL.program}(?![\\w.-])`, 'g'), PACKAGE.program);
}

/** Points a user's file or link to the package, if it names an installation by npm. */
export function repointingSteps(path: string): Step[] {
  if (!isPackaged()) return [];
  const stats = lstatSync(path);
  const former = stats.isSymbolicLink() ? readlinkSync(path) : stats.isFile() ? plainTextOf(path) : '';
  const wanted = withPackagePaths(former);
  if (wanted === former) return [];
  const run = () => (stats.isSymbolicLink() ? replaceLink(path, wanted) : rewriteFile(path, wanted));
  return [{ text: `Point ${path} to the package`, run }];
}

/** Empty for a file that would not survive being read as text and written again. */
function plainTextOf(path: string): string {
  const bytes = readFileSync(path);
  return isUtf8(bytes) ? bytes.toString() : '';
}

/** @returns the cause and the remedy, if the command `ippool` does not reach the package */
export function shadowingProgram(): [what: string, remedy: string] | undefined {
  if (!isPackaged() || !existsSync(LOCAL.program) || realpathSync(LOCAL.program) === PACKAGE.program) return undefined;
  return [
    `${LOCAL.program} is another installation, which comes before the package on the PATH`,
    existsSync(LOCAL.folder) ? 'npm uninstall --global --prefix /usr/local ippool' : `rm ${LOCAL.program}`,
  ];
}
