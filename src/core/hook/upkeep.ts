// Keeps a hook's folder true to the pool: one current file for each address that a guest of its host may have.
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { OfferAnswer } from '../host-lists/offer.ts';
import { markOf } from '../own-labels.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { guestIdOf } from '../pool/owner/link.ts';
import type { SavedEntry } from './call.ts';
import { isSuperseded } from './doubts.ts';
import { fileNameOf, type SavedAddress, shortVrf } from './file-name.ts';
import { CONTENT_COST, type HookFolder, NAME_COST, type SavedFile } from './folder.ts';
import { addressOf, isOnOtherHost, isHooksOwn, isSameAddress, recordOf, recordsInAnyVrf } from './records.ts';

/** An ID that can begin the name of a file. An import may have recorded others. */
const PLAIN_ID = /^[\w+~{}][\w.:@+~{}-]{0,127}$/;

export class FolderUpkeep {
  readonly #core: Core;
  readonly #scope: Scope;
  readonly #folder: HookFolder;
  readonly #maxChanges: number;

  /** @param maxChanges the shell is slow with a long answer, so further changes are left to later calls */
  constructor(core: Core, scope: Scope, folder: HookFolder, maxChanges: number) {
    this.#core = core;
    this.#scope = scope;
    this.#folder = folder;
    this.#maxChanges = maxChanges;
  }

  /**
   * Saves the addresses of a start. They replace the VM's files for the same address, those for the same NIC in that network, and damaged
   * ones. Returns the addresses of the files that are replaced.
   */
  saveStart(vmId: string, results: readonly LocatedAllocation[]): Set<string> {
    const folder = this.#folder;
    const replaced = new Set<string>();
    for (const file of folder.filesOf(vmId)) {
      const entries = folder.entriesOf(file);
      const isDamaged = folder.call.isSent(file.name) && entries.length === 0 && !file.address;
      const isReplaced = results.some(
        (result) =>
          isSameAddress(file.address, addressOf(vmId, result)) ||
          (file.address !== undefined && entries.some((each) => isOfSameNic(each, result))),
      );
      if (!isDamaged && !isReplaced) continue;

      folder.delete(file);
      if (file.address) replaced.add(file.address.ip);
    }

    for (const result of results) {
      folder.save({ name: fileNameOf({ ...addressOf(vmId, result), boot: this.#bootOf(result) }), content: result });
    }
    return replaced;
  }

  /**
   * After an offer, deletes the doubtful files whose addresses have ended, and gives the others their right names.
   *
   * @param vmId the VM that starts, whose files come first
   */
  async settle(doubtful: readonly SavedFile[], { ended }: OfferAnswer, vmId?: string): Promise<void> {
    // The time matters, because the VM may have started again.
    const endings = new Set(ended.map(({ vm_id, allocated_at }) => `${vm_id} ${Date.parse(allocated_at ?? '')}`));
    const hasEnded = (id: string, at = NaN): boolean => endings.has(`${foldVm(id)} ${at}`);

    const settle = (file: SavedFile): void => {
      if (this.#isFull() && file.vmId !== vmId) return;
      const all = this.#folder.entriesOf(file);
      if (all.length === 0) {
        if (file.address && hasEnded(file.vmId, file.address.allocatedAt)) this.#folder.delete(file);
        return;
      }

      const alive = all.filter(
        ({ entry }) => !hasEnded(entry.owner.vm_id, entry.allocatedAt) && !isSuperseded(this.#folder, file, entry),
      );
      this.#rename(file, alive);
    };
    await new TimeSlicer().each(doubtful, settle, CONTENT_COST);
  }

  /** Replaces a file with one for each of these entries, whose contents stay as they are. */
  #rename(file: SavedFile, entries: readonly SavedEntry[]): void {
    const folder = this.#folder;
    const addresses = entries.map((saved) => ({ saved, address: this.#addressIn(file, saved) }));
    if (addresses.some(({ address }) => isSameAddress(file.address, address))) return;

    folder.delete(file);
    for (const { saved, address } of addresses) {
      const twins = folder.filesOf(file.vmId).filter((each) => isSameAddress(each.address, address));
      if (twins.some((each) => !each.isOutdated && !each.address?.isCopy)) continue;

      for (const twin of twins) folder.delete(twin);
      folder.save({ name: fileNameOf(address), content: saved.content() }, [saved]);
    }
  }

  #addressIn(file: SavedFile, { entry }: SavedEntry): SavedAddress {
    const { ip, allocatedAt = 0, vrf = DEFAULT_VRF, networkId } = entry;
    const { boot, isCopy } = file.address ?? { boot: this.#folder.call.releasesOnStop ? this.#folder.boot : undefined };
    const address = { vmId: file.vmId, ip, allocatedAt, vrf: shortVrf(vrf), boot, isCopy };

    // The network may have moved to another VRF.
    const moved = recordsInAnyVrf(this.#core, this.#scope, address).find(
      ({ network, allocation }) => network.id === networkId || allocation.allocated_at === allocatedAt,
    );
    return moved ? { ...address, vrf: shortVrf(moved.network.vrf) } : address;
  }

  /**
   * Rewrites the files that are damaged, or whose allocation has another time by now. Deletes a file of an earlier boot once its allocation
   * has ended or left this host, and notes the VMs that have left.
   */
  async renew(): Promise<void> {
    const folder = this.#folder;
    const renew = (file: SavedFile): void => {
      const { address, isOutdated } = file;
      if (!address || this.#isFull()) return;

      // One call may copy an address while another is starting its VM.
      const isOriginal = (each: SavedFile): boolean =>
        isSameAddress(each.address, address) && !each.address?.isCopy && !each.isOutdated;
      if (address.isCopy && folder.filesOf(file.vmId).some(isOriginal)) {
        folder.delete(file);
        return;
      }

      const record = recordOf(this.#core, this.#scope, address);
      const isLocal = record !== undefined && isOnHost(record.allocation.attributes, folder.call.host);
      const isSame = record?.allocation.allocated_at === address.allocatedAt;
      if (isOutdated) {
        if (!isLocal || !isSame) folder.delete(file);
        return;
      }

      const hasLeft = record !== undefined && isOnOtherHost(record, folder.call.host);
      if (hasLeft && folder.elsewhere.size < this.#maxChanges) folder.elsewhere.add(file.vmId);

      // A pending release names its allocation by the time in the file's name.
      const isDamaged = folder.call.isSent(file.name) && folder.entriesOf(file).length === 0;
      if (!isLocal || record.allocation.attributes.floating || (isSame && !isDamaged)) return;
      folder.delete(file);
      folder.save({ name: fileNameOf({ ...address, allocatedAt: record.allocation.allocated_at }), content: record });
    };
    await new TimeSlicer().each(folder.files, renew, folder.call.files === 'all' ? CONTENT_COST : NAME_COST);
  }

  /** Saves those of the host's allocations for which the folder has no file. If a file has the address for another VM, that file wins. */
  async copy(records: readonly LocatedAllocation[]): Promise<void> {
    const folder = this.#folder;
    const slicer = new TimeSlicer();
    const saved = new Set<string>();
    const unread = new Set<string>();
    await slicer.each(folder.files, ({ vmId, address }) =>
      address ? saved.add(`${address.vrf} ${address.ip}`) : unread.add(vmId),
    );

    const copy = (record: LocatedAllocation): void => {
      const vmId = foldVm(guestIdOf(record.allocation));
      const address = addressOf(vmId, record);
      const isCovered = saved.has(`${address.vrf} ${address.ip}`) || unread.has(vmId) || folder.ending.has(vmId);
      if (isCovered || this.#isFull() || !folder.hasRoomFor(vmId) || !PLAIN_ID.test(vmId)) return;
      folder.save({ name: fileNameOf({ ...address, boot: this.#bootOf(record), isCopy: true }), content: record });
    };
    await slicer.each(records, copy, NAME_COST);
  }

  #bootOf(record: LocatedAllocation): string | undefined {
    const { call, boot } = this.#folder;
    const { lifetime, meta } = record.allocation.attributes;
    const endsAtStop = call.releasesOnStop && isHooksOwn(record);
    return endsAtStop || lifetime === 'run' || markOf(meta, 'addedByCni') ? boot : undefined;
  }

  #isFull(): boolean {
    return this.#folder.changed >= this.#maxChanges;
  }
}

function isOfSameNic({ entry }: SavedEntry, { network, allocation }: LocatedAllocation): boolean {
  const isInNetwork = (entry.vrf ?? network.vrf) === network.vrf && network.offsetOf(entry.ip) !== undefined;
  return isInNetwork && entry.owner.nic === allocation.nic;
}
