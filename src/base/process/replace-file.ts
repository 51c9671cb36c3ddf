// Replaces a file atomically: a reader sees the old or the new content, even after a crash. The new content is synced before it gets the
// file's name. If the replacement must survive a power failure, call `syncFolder` afterwards.
import { chmodSync, renameSync, rmSync, writeFileSync } from 'node:fs';

interface TemporaryName {
  /** Whether several processes may replace the file at the same time. Each then uses its own temporary file. */
  readonly isShared?: boolean;
  /** Whether the temporary file's name begins with a dot, for a folder in which another program reads or runs every file. */
  readonly isHidden?: boolean;
}

interface ReplaceOptions extends TemporaryName {
  /** The mode of the new file, before the umask is applied. The default is 0o666. */
  readonly mode?: number;
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** @throws Error from the file system */
export async function replaceFile(
  path: string,
  text: string,
  { mode, owner, ...naming }: ReplaceOptions & { readonly owner?: Owner | undefined } = {},
): Promise<void> {
  // Every command loads this file, but few of them need this module.
  const { open, rename, rm } = process.getBuiltinModule('node:fs/promises');
  const temporary = temporaryPath(path, naming);
  await rm(temporary, { force: true }); // a leftover may have a wider mode, or be a link
  try {
    const file = await open(temporary, 'wx', mode);
    try {
      if (owner) await file.chown(owner.uid, owner.gid);
      await file.writeFile(text);
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
}

/**
 * Like {@link replaceFile}, for callers that cannot wait for a promise.
 *
 * @param options with `ignoresUmask`, the file gets exactly `mode`
 * @throws Error from the file system
 */
export function replaceFileSync(
  path: string,
  text: string,
  { mode = 0o666, ignoresUmask, ...naming }: ReplaceOptions & { readonly ignoresUmask?: boolean } = {},
): void {
  replaceWith(path, naming, (temporary) => {
    writeFileSync(temporary, text, { flag: 'wx', mode, flush: true });
    if (ignoresUmask) chmodSync(temporary, mode);
  });
}

/** Replaces a path with the file or link that `create` makes at a temporary path. @throws Error from the file system */
export function replaceWith(path: string, naming: TemporaryName, create: (temporary: string) => void): void {
  const temporary = temporaryPath(path, naming);
  rmSync(temporary, { force: true });
  try {
    create(temporary);
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
}

function temporaryPath(path: string, { isShared, isHidden }: TemporaryName): string {
  const stem = isHidden ? path.replace(/[^/]*$/, '.$&') : path;
  return isShared ? `${stem}.${process.pid}.tmp` : `${stem}.tmp`;
}
