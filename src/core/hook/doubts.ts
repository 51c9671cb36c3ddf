// Chooses what to offer: the addresses of the files whose names the pool does not confirm.
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { ListEntry } from '../host-lists/request.ts';
import type { SavedAddress } from './file-name.ts';
import { CONTENT_COST, type HookFolder, NAME_COST, type SavedFile } from './folder.ts';
import { recordOf } from './records.ts';

export function doubtfulFiles(core: Core, scope: Scope, folder: HookFolder): Promise<SavedFile[]> {
  const isDoubtful = ({ address, isOutdated }: SavedFile): boolean =>
    !isOutdated && !(address && recordOf(core, scope, address));
  return new TimeSlicer().filter(folder.files, isDoubtful, NAME_COST);
}

/** Returns the entries to offer, and the files that say nothing about their addresses. */
export async function readDoubtful(
  folder: HookFolder,
  doubtful: readonly SavedFile[],
): Promise<{ live: ListEntry[]; unreadable: SavedFile[] }> {
  const live: ListEntry[] = [];
  const unreadable: SavedFile[] = [];
  const read = (file: SavedFile): void => {
    const entries = folder.entriesOf(file).map(({ entry }) => entry);
    const current = entries.filter((entry) => !isSuperseded(folder, file, entry));
    if (entries.length > 0) live.push(...current.map((entry) => ({ ...entry, isCopy: file.address?.isCopy })));
    else if (file.address) live.push(entryOfName(file.address));
    else unreadable.push(file);
  };

  await new TimeSlicer().each(doubtful, read, CONTENT_COST);
  return { live, unreadable };
}

/**
 * Whether a later start has saved another address for the same NIC and network, as happens when two folders are merged. A copy proves
 * nothing, because after `vm set --replace`, the guest keeps its former address for a while.
 */
export function isSuperseded(folder: HookFolder, file: SavedFile, entry: ListEntry): boolean {
  const { owner, ip, cidr, vrf, allocatedAt = Infinity } = entry;
  const starts = folder.filesOf(file.vmId).filter((each) => each !== file && !each.isOutdated && !each.address?.isCopy);
  return starts
    .flatMap((each) => folder.entriesOf(each))
    .some(({ entry: other }) => {
      const isSameNic = other.owner.nic === owner.nic && other.cidr === cidr && other.vrf === vrf;
      return isSameNic && other.ip !== ip && (other.allocatedAt ?? 0) > allocatedAt;
    });
}

/** A power failure can leave a file empty. Its name still has enough to keep the address from other VMs. */
function entryOfName({ vmId, ip, vrf, allocatedAt, isCopy }: SavedAddress): ListEntry {
  return {
    owner: { vm_id: vmId, nic: '' },
    ip,
    isRunning: false,
    isFloating: false,
    isCopy,
    networkId: undefined,
    cidr: undefined,
    vrf,
    allocatedAt,
    expiresAt: undefined,
    details: () => ({ attributes: {} }),
    networkFlags: () => [],
  };
}
