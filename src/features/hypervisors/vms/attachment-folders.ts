/*
 * The CNI plugin keeps a saved response for each address, in a folder like the hook's (core/hook/). It differs in who owns a file: a
 * container's allocation has no host, so a file belongs to the attachments that its allocation has on the folder's host.
 */
import { PoolError } from '../../../base/errors.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { HookCall, HookOrders } from '../../../core/hook/call.ts';
import { doubtfulFiles } from '../../../core/hook/doubts.ts';
import { CONTENT_COST, HookFolder, NAME_COST, type SavedFile } from '../../../core/hook/folder.ts';
import type { Hooks } from '../../../core/hook/hooks.ts';
import { isSavedAllocation, recordOf } from '../../../core/hook/records.ts';
import type { HostLists } from '../../../core/host-lists/host-lists.ts';
import { type Labeled, markOf } from '../../../core/own-labels.ts';
import { attachmentsOn } from '../../../core/pool/allocation/attachment-hosts.ts';
import type { LocatedAllocation } from '../../../core/pool/allocation/located-allocation.ts';
import { decideUpdate } from '../../../core/pool/decide/update.ts';
import type { Attachments } from './attachments.ts';
import { affectedOf } from './changes.ts';
import type { VmOptions } from './options.ts';

/** The use cases of the CNI plugin's folder. Each one changes nothing if its result says that it needs the contents of the files. */
export class AttachmentFolders {
  readonly #options: VmOptions;
  readonly #hooks: Hooks;
  readonly #hostLists: HostLists;
  readonly #attachments: Attachments;

  constructor(options: VmOptions, hooks: Hooks, hostLists: HostLists, attachments: Attachments) {
    this.#options = options;
    this.#hooks = hooks;
    this.#hostLists = hostLists;
    this.#attachments = attachments;
  }

  /** Brings back the host's lost addresses, and then attaches. @throws PoolError as {@link Hooks.start} */
  async add(
    scope: Scope,
    call: HookCall,
    vmId: string,
    attach: () => Promise<readonly LocatedAllocation[]>,
  ): Promise<HookOrders> {
    const folder = await this.#open(scope, call);
    if (!folder) return allWanted(call);

    // Count before the new attachment, which has no file yet.
    const isComplete = await this.#isComplete(scope, folder);
    return this.#hooks.start(scope, call, { vmId, allocate: attach }, () =>
      isComplete ? [] : this.#search(scope, call),
    );
  }

  /** Detaches, deletes the files of the attachments that are gone, and then brings back the other addresses. */
  async remove(
    scope: Scope,
    call: HookCall,
    isGone: (key: string) => boolean,
    detach: () => Promise<void>,
  ): Promise<HookOrders> {
    // An operator may clean up for a lost host from any machine, and that must not pass for a sign of life.
    if (call.note === undefined && !call.names.some((name) => name.endsWith('.json'))) return detach().then(() => ({}));

    const folder = await this.#open(scope, call);
    if (!folder) return allWanted(call);
    const keysOf = (file: SavedFile) => [
      ...this.#recorded(scope, folder, file).keys(),
      ...savedIn(folder, file).keys(),
    ];
    const affected = await new TimeSlicer().filter(folder.files, (file) => keysOf(file).some(isGone), CONTENT_COST);

    await detach();

    // Another pod of a KubeVirt guest may still use the address.
    for (const file of affected) {
      const record = this.#recordOf(scope, file);
      if (record && this.#recorded(scope, folder, file).size > 0) folder.save({ name: file.name, content: record });
      else if (record || keysOf(file).every(isGone)) folder.delete(file);
    }

    const { saves, deletes } = folder.changes;
    const gone = new Set(deletes);
    const orders = await this.#offer(scope, { ...call, names: call.names.filter((name) => !gone.has(name)) }, folder);
    return { ...orders, saves: [...saves, ...(orders.saves ?? [])], deletes: [...deletes, ...(orders.deletes ?? [])] };
  }

  /** Only brings back the host's lost addresses. */
  async offer(scope: Scope, call: HookCall): Promise<HookOrders> {
    const folder = await this.#open(scope, call);
    return folder ? this.#offer(scope, call, folder) : allWanted(call);
  }

  /** The runtime has not asked for the offer, so its problems are only warnings. A later call makes it again. */
  async #offer(scope: Scope, call: HookCall, folder: HookFolder): Promise<HookOrders> {
    try {
      const ownRecords = async () => ((await this.#isComplete(scope, folder)) ? [] : this.#search(scope, call));
      const {
        saves = [],
        deletes = [],
        note,
        warnings = [],
        failure,
      } = await this.#hooks.offer(scope, call, ownRecords);
      return { saves, deletes, note, warnings: [...warnings, ...(failure ? [failure] : [])] };
    } catch (error) {
      if (!(error instanceof PoolError)) throw error;
      return { warnings: [`The saved responses were not offered: ${error.message}`] };
    }
  }

  /** Returns undefined if the names of the files are not enough. */
  async #open(scope: Scope, call: HookCall): Promise<HookFolder | undefined> {
    const folder = await HookFolder.of(call);
    const { host, program, note } = call;
    const request = { host, program, note, command: 'offer', obstacle: undefined, hasResponses: false } as const;
    const { isAwaited } = await this.#hostLists.visit(scope, request);

    if (folder.files.length > 0 && !folder.files.some(({ name }) => call.isSent(name))) {
      if (isAwaited || (await doubtfulFiles(this.#options, scope, folder)).length > 0) return undefined;
    }
    const { outdated = [], current = [] } = Object.groupBy(folder.files, (file) =>
      file.isOutdated ? 'outdated' : 'current',
    );
    await Promise.all(outdated.map((file) => this.#endWithBoot(scope, folder, file)));
    if (isAwaited) for (const file of current) await this.#reattach(scope, folder, file);
    return folder;
  }

  /**
   * No container outlasts its host's boot. Only the very allocation ends, because a parallel call may have attached that container again.
   * A cloned disk has the files of another machine, whose containers may still run.
   */
  #endWithBoot(scope: Scope, folder: HookFolder, file: SavedFile): Promise<void> {
    return this.#attachments.collectOf(scope, file.vmId, (key) => {
      const record = this.#recordOf(scope, file);
      if (!record || !file.address || !isSavedAllocation(file.address, record)) return false;
      const isOwn = markOf(record.allocation.attributes.meta, 'machine') === folder.call.machine;
      return isOwn && this.#recorded(scope, folder, file).has(key);
    });
  }

  /**
   * A backup may have an address, but not the attachment that uses it now, as after the migration of a KubeVirt guest. The clean-up of the
   * former attachment would then release the address. Without a loss, such a file is stale instead, so this is only for an awaited host.
   */
  async #reattach(scope: Scope, folder: HookFolder, file: SavedFile): Promise<void> {
    const saved = savedIn(folder, file);
    const lacking = () => {
      const record = this.#recordOf(scope, file);
      const attachments = markOf(record?.allocation.attributes.meta, 'attachments') ?? new Map<string, string>();
      return record && [...saved.keys()].some((key) => !attachments.has(key)) ? { ...record, attachments } : undefined;
    };
    if (!lacking()) return;

    const { finder, transactions } = this.#options;
    const { vmId } = file;
    await transactions.commit(
      scope,
      () => affectedOf(vmId, finder.visible(scope, { vmId }), []),
      (origin) => {
        const found = lacking();
        if (!found) return { events: [], result: undefined };
        const marks = { attachments: new Map([...found.attachments, ...saved]) };
        return {
          events: decideUpdate(found.network, found.allocation, { meta: { marks } }, origin),
          result: undefined,
        };
      },
    );
  }

  /** Whether the folder has a file for each attachment of its host. It lacks some after an upgrade of the plugin, or a renumbering. */
  async #isComplete(scope: Scope, folder: HookFolder): Promise<boolean> {
    const saved = new Set<string>();
    const note = (file: SavedFile) => {
      for (const key of this.#recorded(scope, folder, file).keys()) saved.add(`${key} ${file.address?.ip ?? ''}`);
    };
    await new TimeSlicer().each(folder.files, note, NAME_COST);
    return this.#options.pool.countAttachments(folder.call.host) <= saved.size;
  }

  /** Finds the allocations that are attached on a host. That takes a pass over all allocations. */
  async #search(scope: Scope, { host }: HookCall): Promise<LocatedAllocation[]> {
    const found: LocatedAllocation[] = [];
    for await (const slice of this.#options.listing.list(scope, {
      search: { ranges: [], texts: [host.toLowerCase()] },
    })) {
      found.push(...slice.filter(({ allocation }) => attachmentsOn(host, allocation.attributes.meta).size > 0));
    }
    return found;
  }

  #recordOf(scope: Scope, { address }: SavedFile): LocatedAllocation | undefined {
    return address && recordOf(this.#options, scope, address);
  }

  /** Returns the attachments that the pool records for a file's address on the folder's host. */
  #recorded(scope: Scope, { call }: HookFolder, file: SavedFile): Map<string, string> {
    return attachmentsOn(call.host, this.#recordOf(scope, file)?.allocation.attributes.meta);
  }
}

/** A file's content names its attachments, so the files that the pool has are needed too. */
function allWanted({ names }: HookCall): HookOrders {
  return { wanted: names.filter((name) => name.endsWith('.json')) };
}

/** Returns the attachments that a file's content has on the folder's host. It has none if the plugin has sent only its name. */
function savedIn(folder: HookFolder, file: SavedFile): Map<string, string> {
  try {
    return attachmentsOn(folder.call.host, folder.entriesOf(file)[0]?.entry.details().attributes.meta as Labeled);
  } catch (error) {
    if (error instanceof PoolError) return new Map();
    throw error;
  }
}
