import { lchownSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Makes the owner of a data folder the owner of everything in it, such as files that root has written. systemd would not correct those,
 * because it checks only the owner of the folder itself.
 */
export function giveToService(folder: string): void {
  const { uid, gid } = statSync(folder);
  const give = (parent: string): void => {
    for (const entry of readdirSync(parent, { withFileTypes: true })) {
      const path = join(parent, entry.name);
      lchownSync(path, uid, gid);
      if (entry.isDirectory()) give(path);
    }
  };
  give(folder);
}

/** Gives one entry of a data folder to the folder's owner. Unlike {@link giveToService}, it is safe while the service changes its files. */
export function giveEntryToService(folder: string, name: string): void {
  const { uid, gid } = statSync(folder);
  lchownSync(join(folder, name), uid, gid);
}
