// Replaces a file atomically: a reader sees the old or the new content, even after a crash. The new content is synced before it gets the
// file's name. If the replacement must survive a power failure, call `syncFolder` afterwards.
import { renameSync, rmSync, writeFileSync } from 'node:fs';

interface ReplaceOptions {
  /** The mode of the new file, before the umask is applied. The default is 0o666. */
  readonly mode?: number;
  /** Whether several processes may replace the file at the same time. Each then uses its own temporary file. */
  readonly isShared?: boolean;
}

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** @throws Error from the file system */
export async function replaceFile(
  path: string,
  text: string,
  { mode, isShared, owner }: ReplaceOptions & { readonly owner?: Owner | undefined } = {},
): Promise<void> {
  // Every command loads this file, but few of them need this module.
  const { open, rename, rm } = process.getBuiltinModule('node:fs/promises');
  const temporary = temporaryPath(path, isShared);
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

/** Like {@link replaceFile}, for callers that cannot wait for a promise. @throws Error from the file system */
export function replaceFileSync(path: string, text: string, { mode, isShared }: ReplaceOptions = {}): void {
  const temporary = temporaryPath(path, isShared);
  rmSync(temporary, { force: true });
  try {
    writeFileSync(temporary, text, { flag: 'wx', mode, flush: true });
    renameSync(temporary, path);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw error;
  }
}

function temporaryPath(path: string, isShared = false): string {
  return isShared ? `${path}.${process.pid}.tmp` : `${path}.tmp`;
}
