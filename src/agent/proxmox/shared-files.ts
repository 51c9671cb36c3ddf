import { mkdir, readdir, rename, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ifPresent, readToEnd } from './reads.ts';

export type SharedFileKind = 'offer' | 'claim';

/** The folder in which the agent of a node keeps its files. */
export function sharedFolderOf(node: string): string {
  return `/etc/pve/nodes/${node}/ippool`;
}

/**
 * The files that the agents of a cluster share: /etc/pve/nodes/NODE/ippool/UUID.KIND.
 *
 * pmxcfs has no fsync, links, or modes, and replicates each write separately. Only a rename replaces a file atomically. Its limits are
 * 1 MiB for a file, and 128 MiB and 262,144 files in all (memdb.h of pve-cluster 9.1).
 */
export class SharedFiles {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /** @returns the UUIDs for which a node has a file */
  async list(node: string, kind: SharedFileKind): Promise<string[]> {
    const names = (await ifPresent(readdir(join(this.#root, sharedFolderOf(node))))) ?? [];
    return names.filter((name) => name.endsWith(`.${kind}`)).map((name) => name.slice(0, -kind.length - 1));
  }

  read(node: string, kind: SharedFileKind, uuid: string): Promise<string | undefined> {
    return ifPresent(readToEnd(this.#pathOf(node, kind, uuid)));
  }

  /** Only one call for a file may run at a time. @throws Error with the remedy */
  async write(node: string, kind: SharedFileKind, uuid: string, text: string): Promise<void> {
    const path = this.#pathOf(node, kind, uuid);
    try {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(`${path}.tmp`, text);
      await rename(`${path}.tmp`, path);
    } catch (cause) {
      await unlink(`${path}.tmp`).catch(() => undefined);
      const text =
        `Cannot write ${path} (${(cause as NodeJS.ErrnoException).code ?? ''}), which failover without the service needs. ` +
        'Check pvecm status and df /etc/pve, and that ippool-agent.service has ReadWritePaths=-/etc/pve';
      throw new Error(text, { cause });
    }
  }

  async remove(node: string, kind: SharedFileKind, uuid: string): Promise<void> {
    await ifPresent(unlink(this.#pathOf(node, kind, uuid)));
  }

  #pathOf(node: string, kind: SharedFileKind, uuid: string): string {
    return join(this.#root, sharedFolderOf(node), `${uuid}.${kind}`);
  }
}
