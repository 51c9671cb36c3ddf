// Where ippool is installed on this host.
import { existsSync } from 'node:fs';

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

/** @returns the cause and the remedy, if the command `ippool` does not reach the package */
export function shadowingProgram(): [what: string, remedy: string] | undefined {
  if (!isPackaged() || !existsSync(LOCAL.folder) || !existsSync(LOCAL.program)) return undefined;
  return [
    `${LOCAL.program} is another installation, which comes before the package on the PATH`,
    'npm uninstall --global --prefix /usr/local ippool',
  ];
}
