/*
 * Data that has gone back may record a VM on the host that it has left since. That host's release would then free the address of a guest
 * that runs elsewhere. Only the folders of the other hosts can tell. So their first calls after a loss record their files for such VMs as
 * disputes (../roster/events.ts), and a release waits for those calls. A file may also be left from an earlier move, but a leak is better
 * than a shared address.
 */
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { HostWait } from '../host-lists/host-wait.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { RosterDispute } from '../roster/events.ts';
import { MovedGuests } from '../host-lists/moved-guests.ts';
import { type HookFolder, NAME_COST, type SavedFile } from './folder.ts';
import { isOnOtherHost, recordOf } from './records.ts';

/** Where the guest of a host's record is. */
type Whereabouts = { readonly is: 'here' | 'unknown' } | { readonly is: 'elsewhere'; readonly host: string };

interface Stray {
  readonly file: SavedFile;
  readonly dispute: RosterDispute;
}

/** Returns the addresses with which a folder's host has started VMs that are recorded for another host. */
export async function straysIn(core: Core, scope: Scope, folder: HookFolder): Promise<Stray[]> {
  const strays: Stray[] = [];
  const check = (file: SavedFile): void => {
    const { address, isOutdated } = file;
    const record = address && !address.isCopy && !isOutdated && recordOf(core, scope, address);
    if (!record || !isOnOtherHost(record, folder.call.host)) return;
    strays.push({ file, dispute: { network: record.network.id, ip: address.ip, vm_id: record.allocation.vm_id } });
  };
  await new TimeSlicer().each(folder.files, check, NAME_COST);
  return strays;
}

/** Tells whether the guest of a host's records has left in a migration that the data has lost. */
export function whereaboutsOf(
  wait: HostWait,
  scope: Scope,
  host: string,
  records: readonly LocatedAllocation[],
): Whereabouts {
  const guests = new MovedGuests(wait.site.roster, scope, host);
  const old = records.filter((record) => guests.isOld(record) && record.allocation.attributes.host === host);
  if (old.length === 0) return { is: 'here' };

  const [target] = old.flatMap((record) => guests.hostOf(record) ?? []);
  if (target !== undefined) return { is: 'elsewhere', host: target };

  const isUnknown = guests.awaited.length > 0 || wait.unheardNames.some((name) => name !== host);
  return { is: isUnknown ? 'unknown' : 'here' };
}
