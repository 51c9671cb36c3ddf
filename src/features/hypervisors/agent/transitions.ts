/*
 * The changes of a VM's record. Only the lists of addresses are computed elsewhere: `dhcp` in entries.ts, and what guests may have in
 * their memory in memory.ts.
 *
 *     state      meaning                                         reached by
 *     unknown    only the service places the VM on this host     newRecord
 *     incoming   its guest is migrating to this host             asIncoming, asStarted
 *     running    its guest is starting, running, or paused       asStarted, asRunning, asRunningWithOnly
 *     stopped    it has no guest here, and keeps its addresses   asStopped, withoutPreviousGuest
 *     deleted    its addresses are to be released                asDeleted
 *
 * The flags are independent of the state. record.ts says what each one means.
 *
 *     flag                set by                        cleared by
 *     hasDeparted         asDeparted, withEnding,       asAdmitted, withLoan
 *                         withoutLoan
 *     isStopUnexplained   asStopped, asOutdated         asAdmitted, withLoan, withEnding, asStayed
 *     mayRunElsewhere     withRivalRemembered           asAdmitted, withLoan, withView
 *     isBorrowed          withLoan                      asAdmitted, withoutLoan, withLoanSettled
 *     isForced            asForced, withForcedStart     asStarted, for a new guest
 *     isMissing           withMissing                   withMissing
 *     wasForgotten        withCauseOfUnseenRun          never
 *     isFromBackup        withCauseOfUnseenRun          never
 */
import type { HostVm } from '../../../api/schemas/hosts.ts';
import { onlyGuarded } from './entries.ts';
import { addressesInUse, withSavedImage } from './memory.ts';
import {
  type ForcedStart,
  hasStartedBefore,
  includes,
  isAllocated,
  isEmptyRecord,
  isGuarded,
  isLive,
  newRecord,
  type ServedEntry,
  type VmRecord,
  type VrfAddress,
} from './record.ts';

/** The maximum number of unreported forced starts that are kept for one VM. Older ones are dropped. */
const MAX_UNREPORTED = 20;

/** The reason why a guest has stopped. */
export type GuestEnding = 'migrated' | 'saved' | 'ended';

interface Guest {
  /** A valid host name. */
  readonly hostname: string | undefined;
  readonly macs: readonly string[];
}

// Starts

/** Marks a VM as stopped before a new start. After a crash of the host, no hook has reported the end of the previous guest. */
export function withoutPreviousGuest(record: VmRecord): VmRecord {
  return { ...record, state: 'stopped' };
}

export function asIncoming(record: VmRecord): VmRecord {
  return { ...record, state: 'incoming' };
}

/**
 * Applies a hook's description of a starting VM. Pending changes (`news`) are cleared, because the start request carries them; only the
 * removals of NICs remain to be sent.
 */
export function asStarted(record: VmRecord, { hostname, macs }: Guest, isMigrating: boolean): VmRecord {
  const removedMacs = record.news.removedMacs?.filter((mac) => !macs.includes(mac)) ?? [];
  return {
    ...record,
    state: isMigrating || record.state === 'incoming' ? 'incoming' : 'running',
    hostname: hostname ?? record.hostname,
    isForced: isLive(record) ? record.isForced : undefined,
    news: removedMacs.length > 0 ? { removedMacs } : {},
  };
}

/** Applies the service's response to a start that it has allowed. @param kept the entries that the guest keeps besides those of the view */
export function asAdmitted(started: VmRecord, view: HostVm, kept: readonly ServedEntry[]): VmRecord {
  return {
    ...started,
    view,
    dhcp: [...kept, ...view.dhcp],
    isBorrowed: undefined,
    hasDeparted: undefined,
    isStopUnexplained: undefined,
    mayRunElsewhere: undefined,
  };
}

/** Applies a start from the cache. The pending changes (`news`) are kept until the service can be reached. */
export function asStartedFromCache(started: VmRecord, { hostname, news }: VmRecord): VmRecord {
  const isRenamed = started.hostname !== hostname;
  return { ...onlyGuarded(started), news: { ...news, ...(isRenamed && { isRenamed }) } };
}

/**
 * Applies a start with addresses that are borrowed from a peer; see peers.ts.
 *
 * @param now milliseconds since 1970. The epoch is raised to at least this, so that after a restore, this start wins against the peer's
 * last start of the VM
 */
export function withLoan(started: VmRecord, view: HostVm, now: number): VmRecord {
  return {
    ...started,
    view: { ...view, held: started.view.held },
    dhcp: view.dhcp,
    epoch: Math.max(started.epoch + 1, (view.epoch ?? 0) + 1, now),
    isBorrowed: true,
    hasDeparted: undefined,
    isStopUnexplained: undefined,
    mayRunElsewhere: undefined,
  };
}

/**
 * Ends a loan after its guest has stopped. If this host offers the addresses itself, the record keeps them as for a VM that has left:
 * peers can still claim them, so this host must protect them after a restore.
 *
 * @param offered the addresses in this host's own offer for the VM
 */
export function withoutLoan(record: VmRecord, host: string, offered: readonly VrfAddress[]): VmRecord {
  if (!record.isBorrowed) return record;

  const { view } = record;
  const settled = withLoanSettled(record);
  const isOwn = view.dhcp.every((entry) => includes(offered, entry) && !includes(view.held, entry));
  if (isOwn) return asDeparted(withView(settled, { ...view, vm: { ...view.vm, host } }));
  return { ...settled, view: { ...newRecord(record.id).view, held: view.held }, dhcp: [] };
}

export function asForced(record: VmRecord): VmRecord {
  return { ...record, isForced: true };
}

/**
 * Marks a VM as running with only the given entries. The others are removed from the view too, or the next change would serve them again.
 */
export function asRunningWithOnly(record: VmRecord, dhcp: readonly ServedEntry[]): VmRecord {
  const { view } = onlyGuarded(record);
  const isKept = (place: VrfAddress) => includes(dhcp, place) || !includes(view.dhcp, place);
  const nics = view.vm.nics.map((nic) => ({ ...nic, addresses: nic.addresses.filter(isKept) }));
  return {
    ...record,
    state: 'running',
    dhcp,
    view: { ...view, vm: { ...view.vm, nics }, dhcp: view.dhcp.filter(isKept) },
  };
}

/** Queues a forced start for reporting to the service. @param at milliseconds since 1970 */
export function withForcedStart(record: VmRecord, at: number, macs: readonly string[]): VmRecord {
  const start = { at, macs, addresses: addressesInUse(record) };
  return { ...record, isForced: true, forcedStarts: [...(record.forcedStarts ?? []), start].slice(-MAX_UNREPORTED) };
}

// What the hypervisor reports

/** Marks a VM as running. This completes a migration to this host. */
export function asRunning(record: VmRecord): VmRecord {
  if (record.state !== 'incoming') return { ...record, state: 'running' };
  // The higher epoch lets this host win against the source if a restore loses the migration.
  return { ...record, state: 'running', news: { ...record.news, hasArrived: true }, epoch: record.epoch + 1 };
}

/** Marks a VM as stopped. This aborts a migration to this host. @param mayHaveLeft whether the guest may have migrated away */
export function asStopped(record: VmRecord, mayHaveLeft: boolean): VmRecord {
  return {
    ...record,
    state: 'stopped',
    ...(record.state === 'incoming' && { dhcp: [] }),
    ...(mayHaveLeft && isLive(record) && { isStopUnexplained: true }),
  };
}

export function withEnding(record: VmRecord, ending: GuestEnding): VmRecord {
  if (record.state !== 'stopped') return record;
  const explained = { ...(ending === 'saved' ? withSavedImage(record) : record), isStopUnexplained: undefined };
  return ending === 'migrated' ? asDeparted(explained) : explained;
}

export function asDeparted(record: VmRecord): VmRecord {
  return { ...record, hasDeparted: true };
}

export function asDeleted(record: VmRecord): VmRecord {
  return { ...record, state: 'deleted' };
}

export function withMissing(record: VmRecord, isMissing: boolean): VmRecord {
  return { ...record, isMissing: isMissing || undefined };
}

export function withTransientBoot(record: VmRecord, bootId: string | undefined): VmRecord {
  return { ...record, transientInBoot: bootId };
}

export function withDefinition(record: VmRecord, definition: NonNullable<VmRecord['definition']>): VmRecord {
  return { ...record, definition };
}

export function withHostname(record: VmRecord, hostname: string | undefined): VmRecord {
  if (hostname === undefined || hostname === record.hostname) return record;
  return { ...record, hostname, news: { ...record.news, isRenamed: true } };
}

export function withRemovedNic(record: VmRecord, mac: string): VmRecord {
  const { news } = record;
  return { ...record, news: { ...news, removedMacs: [...new Set([...(news.removedMacs ?? []), mac])] } };
}

/** Forgets the removed NICs, because one may have returned while the agent was down. If not, the hypervisor reports its removal again. */
export function withoutRemovedNics(record: VmRecord): VmRecord {
  const { removedMacs: _, ...news } = record.news;
  return { ...record, news };
}

// What the service says, and what it has learned

export function withView(record: VmRecord, view: HostVm): VmRecord {
  // Once all hosts have reported, the view shows again whether another host may run the VM.
  return { ...record, view, mayRunElsewhere: view.awaited === undefined ? undefined : record.mayRunElsewhere };
}

/**
 * Keeps a restore from making a VM able to start from the cache. A view can have addresses for this host and yet name another host, which
 * may still run the guest. Only a hold tells the service of that host, and the backup may lack the hold.
 *
 * @param record the record, whose view `newest` is about to replace
 */
export function withRivalRemembered(record: VmRecord, newest: HostVm, host: string): VmRecord {
  const { vm, awaited } = record.view;
  const beginsRestore = newest.awaited === 'this_host' && awaited !== 'this_host';
  const hasRival = vm.nics.length > 0 && vm.host !== host && vm.migrating_to === null;
  return beginsRestore && hasRival && !isLive(record) ? { ...record, mayRunElsewhere: true } : record;
}

/** Makes a VM need the service for its next start, because it may have left this host or lost an address since the record was written. */
export function asOutdated(record: VmRecord): VmRecord {
  const { view, state, news } = record;
  // An incoming guest counts as being on this host even if the view names no host. It may have left again, so flag the record as well.
  const mayHaveLeft = state === 'incoming' || news.hasArrived === true;
  const outdated = withView(record, { ...view, vm: { ...view.vm, host: null } });
  return mayHaveLeft ? { ...outdated, isStopUnexplained: true } : outdated;
}

/**
 * Raises the epoch by one, so that after a restore, the host that runs the guest wins the VM. One is enough to break the tie between two
 * hosts after a move without a start, and any later start still wins, because its epoch is far higher. The new epoch also makes the agent
 * register the guest's addresses again. It is therefore not raised if the restored pool gives the VM different addresses, or if the guest
 * is about to migrate away.
 *
 * @param record the record, which still has the last view from before the restore
 */
export function withEpochOfRunningGuest(record: VmRecord, restored: HostVm): VmRecord {
  const own = record.dhcp.filter((entry) => !entry.isTaken && isGuarded(entry));
  const isChanged = restored.vm.nics.length > 0 && !own.every((entry) => isAllocated(restored, entry));
  if (own.length === 0 || isChanged || record.view.vm.migrating_to !== null) return record;
  return { ...record, epoch: record.epoch + 1 };
}

/** Raises the epoch to that of the view, unless the view has no NICs. */
export function withEpochOfView(record: VmRecord): VmRecord {
  const { epoch, view } = record;
  return { ...record, epoch: Math.max(epoch, view.vm.nics.length > 0 ? (view.epoch ?? 0) : 0) };
}

/**
 * If the pool says that a VM has run on this host, but the agent has not seen that, records the cause: a lost cache or a restored backup.
 * The flag is never cleared. If neither cause applies, a user has entered the VM for this host or moved it here.
 */
export function withCauseOfUnseenRun(
  record: VmRecord,
  view: HostVm,
  { host, isCacheLost }: { readonly host: string; readonly isCacheLost: boolean },
): VmRecord {
  const hasRun = hasStartedBefore(view) || view.held.length > 0;
  if (!hasRun || view.vm.migrating_to === host) return record;
  if (isCacheLost) return { ...record, wasForgotten: true };
  return view.awaited === 'this_host' && isEmptyRecord(record) ? { ...record, isFromBackup: true } : record;
}

/**
 * Clears `isStopUnexplained`. Use it when the service knows of no migration since the guest stopped, so that the guest cannot have left.
 */
export function asStayed(record: VmRecord): VmRecord {
  return { ...record, isStopUnexplained: undefined };
}

/**
 * Clears `isBorrowed`. Use it when the service has placed the VM on this host, or after a restore, when the epochs decide which host gets
 * the VM.
 */
export function withLoanSettled(record: VmRecord): VmRecord {
  return { ...record, isBorrowed: undefined };
}

/** Clears the news after it has been sent. @param removedMacs the NICs whose addresses are not released yet, which stay as news */
export function withNewsTold(record: VmRecord, removedMacs?: readonly string[]): VmRecord {
  return { ...record, news: removedMacs ? { removedMacs } : {} };
}

export function withHoldsConfirmed(record: VmRecord, ids: readonly string[]): VmRecord {
  const { view } = record;
  return withView(record, { ...view, held: view.held.filter(({ id }) => !ids.includes(id)) });
}

export function withForcedStartReported(record: VmRecord, start: ForcedStart): VmRecord {
  const rest = record.forcedStarts?.filter((each) => each !== start) ?? [];
  return { ...record, forcedStarts: rest.length > 0 ? rest : undefined };
}
