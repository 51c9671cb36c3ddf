import { chmodSync, type Dirent, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';

/** The checkout. */
export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Writes a file, and creates its folder. If the name ends in .gz, the content is compressed. */
export function write(path: string, content: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, path.endsWith('.gz') ? gzipSync(content, { level: 9 }) : content);
}

/** The paths of all regular files below a folder, sorted. */
export function filesBelow(folder: string): string[] {
  return entriesBelow(folder)
    .filter((entry) => entry.isFile())
    .map(pathOf)
    .sort();
}

/** Gives everything the mode 755 or 644, whatever the umask of the checkout and of the build was. */
export function resetModes(folder: string): void {
  const paths = entriesBelow(folder)
    .filter((entry) => !entry.isSymbolicLink())
    .map(pathOf);
  for (const path of [folder, ...paths]) chmodSync(path, statSync(path).mode & 0o100 ? 0o755 : 0o644);
}

function entriesBelow(folder: string): Dirent[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? [entry, ...entriesBelow(pathOf(entry))] : [entry],
  );
}

function pathOf({ parentPath, name }: Dirent): string {
  return join(parentPath, name);
}
