import { SetMap } from '../../../../base/collections/set-map.ts';
import { foldVm } from '../../../../base/uuid.ts';
import type { LocalVms, VmOnHost } from '../local-vm.ts';

/** Remembers which VMs each feed has sent, so that an event finds the feeds that it concerns without asking all of them. */
export class VmWatches<Feed extends { readonly local: LocalVms }> {
  /** Both maps identify a VM by its ID as normalized by {@link foldVm}. */
  readonly #feedsByVm = new SetMap<string, Feed>();
  readonly #vmsByFeed = new SetMap<Feed, string>();
  readonly #contested = new SetMap<Feed, string>();

  /** The feeds whose agents know a VM as their own. */
  feedsOf(vmId: string): readonly Feed[] {
    return this.#feedsByVm.get(foldVm(vmId));
  }

  /**
   * Yields a feed and a VM ID for each VM that the feed has reported as placed on another host, without a migration. That host's later
   * reports and confirmations will show whether it really runs the VM.
   */
  *contested(): Generator<[Feed, string], void, void> {
    for (const feed of this.#contested.keys()) for (const id of this.#contested.get(feed)) yield [feed, id];
  }

  /** Records that a feed has sent a VM. Call it for every VM that is sent. */
  update(feed: Feed, id: string, { vm: { nics, host, migratingTo }, held }: VmOnHost): void {
    this.#change(nics.length + held.length > 0 ? 'add' : 'delete', feed, foldVm(id));
    if (host !== undefined && host !== feed.local.name && migratingTo === undefined) this.#contested.add(feed, id);
    else this.#contested.delete(feed, id);
  }

  clear(feed: Feed): void {
    for (const key of this.#vmsByFeed.get(feed)) this.#change('delete', feed, key);
    for (const id of this.#contested.get(feed)) this.#contested.delete(feed, id);
  }

  #change(method: 'add' | 'delete', feed: Feed, key: string): void {
    this.#feedsByVm[method](key, feed);
    this.#vmsByFeed[method](feed, key);
  }
}
