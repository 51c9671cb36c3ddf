import { mkdir, readdir, rename, unlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ifPresent, readToEnd } from './reads.ts';

/** Offers and claims (takeovers.ts) are named by a guest's ID. See tags.ts for the only setting. */
export type SharedFileKind = 'offer' | 'claim' | 'setting';

/** The folder in which the agent of a node keeps its files. */
export function sharedFolderOf(node: string): string {
  return `/etc/pve/nodes/${node}/ippool`;
}

/**
 * The files that the agents of a cluster share: /etc/pve/nodes/NODE/ippool/NAME.KIND.
 *
 * pmxcfs has no fsync, links, or modes, and replicates each write separately. Only a rename replaces a file atomically. Its limits are
 * 1 MiB for a file, and 128 MiB and 262,144 files in all (memdb.h of pve-cluster 9.1).
 */
export class SharedFiles {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /** @returns the names of a node's files of one kind */
  async list(node: string, kind: SharedFileKind): Promise<string[]> {
    const names = (await ifPresent(readdir(join(this.#root, sharedFolderOf(node))))) ?? [];
    return names.filter((file) => file.endsWith(`.${kind}`)).map((file) => file.slice(0, -kind.length - 1));
  }

  read(node: string, kind: SharedFileKind, name: string): Promise<string | undefined> {
    return ifPresent(readToEnd(this.#pathOf(node, kind, name)));
  }

  /** Only one call for a file may run at a time. @throws Error with the remedy */
  async write(node: string, kind: SharedFileKind, name: string, text: string): Promise<void> {
    const path = this.#pathOf(node, kind, name);
    try {
      await mkdir(dirname(path), { recursive: true });
      await writeFile(`${path}.tmp`, text);
      await rename(`${path}.tmp`, path);
    } catch (cause) {
      await unlink(`${path}.tmp`).catch(() => undefined);
      const purpose = kind === 'offer' || kind === 'claim' ? 'failover without the service' : '--tags';
      const text =
        `Cannot write ${path} (${(cause as NodeJS.ErrnoException).code ?? ''}), which ${purpose} needs. ` +
        'Check pvecm status and df /etc/pve, and that ippool-agent.service has ReadWritePaths=-/etc/pve';
      throw new Error(text, { cause });
    }
  }

  async remove(node: string, kind: SharedFileKind, name: string): Promise<void> {
    await ifPresent(unlink(this.#pathOf(node, kind, name)));
  }

  #pathOf(node: string, kind: SharedFileKind, name: string): string {
    return join(this.#root, sharedFolderOf(node), `${name}.${kind}`);
  }
}
