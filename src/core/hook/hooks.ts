/*
 * The server decides for config/vm-hook.sh. The hook keeps one file for each address, and lists their names with every start (file-name.ts).
 *
 *     1. doubts.ts    If the pool has each named address, the start goes on. Otherwise the hook is asked for the contents of the
 *                     doubtful files, and these are offered (../host-lists/), which brings back what the pool has lost.
 *     2.              The caller allocates.
 *     3. upkeep.ts    The answer says which files to save and to delete, and messages.ts what to print.
 *
 * Nothing is remembered between two requests, so restarts, old copies of the data, and load balancers need no rules of their own.
 */
import { type ErrorCode, PoolError } from '../../base/errors.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import { VmAddresses } from '../allocations/vm-addresses.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { HostLists } from '../host-lists/host-lists.ts';
import type { GuardingHosts } from '../host-lists/list.ts';
import type { OfferAnswer } from '../host-lists/offer.ts';
import { hasOwnCleanup, isReleasedByAgent } from '../host-lists/other-programs.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import type { HookCall, HookOrders } from './call.ts';
import { doubtfulFiles, readDoubtful } from './doubts.ts';
import { HookFolder, type SavedFile } from './folder.ts';
import { damagedText, NOT_OFFERED, obstacleOf, offerWarningsOf, otherUrlText, unusableText } from './messages.ts';
import { straysIn } from './migrations.ts';
import { addressOf } from './records.ts';
import { FolderUpkeep } from './upkeep.ts';

export interface HookStart<T> {
  readonly vmId: string;
  /** Whether the call is part of a live migration, so that the guest already runs. */
  readonly isMigrating?: boolean;
  /** Allocates all addresses of the VM, or none. */
  allocate(): Promise<readonly T[]>;
}

/** Returns the allocations that the caller's program releases, and so should have in its folder. */
export type OwnRecords = () => Promise<readonly LocatedAllocation[]> | readonly LocatedAllocation[];

/** A call whose files have been offered. */
interface Hearing {
  readonly upkeep: FolderUpkeep;
  readonly doubtful: readonly SavedFile[];
  /** Undefined if the offer was not made, or was refused. */
  readonly answer: OfferAnswer | undefined;
  readonly unreadable: readonly SavedFile[];
  /** Whether the folder may get copies and the note. It would then look like that of a host that has been heard. */
  readonly isTrusted: boolean;
  readonly note: () => string | undefined;
}

/** An answer that asks for the contents of files. */
type Question = HookOrders & { readonly wanted: readonly string[] };

/** The maximum number of files that one answer changes. A start must stay quick. */
const MAX_CHANGES = { start: 200, offer: 1000 } as const;
/** The most files whose contents one answer asks for. Each has about 700 bytes. */
const PIECE = 2000;
const STILL_SENDING = 'it has not sent all its saved responses yet. Run vm-hook.sh offer on that host';
/** The failures of an offer that another attempt may not meet. Any other failure does not stop a start. */
const TEMPORARY: ReadonlySet<ErrorCode> = new Set(['overloaded', 'store_unavailable', 'loading', 'conflict']);

/** The use cases of a hook's starts and offers. */
export class Hooks {
  readonly #core: Core;
  readonly #hostLists: HostLists;
  readonly #agents: GuardingHosts;
  readonly #vms: VmAddresses;

  constructor(core: Core, hostLists: HostLists, agents: GuardingHosts) {
    this.#core = core;
    this.#hostLists = hostLists;
    this.#agents = agents;
    this.#vms = new VmAddresses(core);
  }

  /**
   * Brings back the host's lost addresses, and allocates for a VM. A refused allocation is returned, because the other orders still hold.
   *
   * @throws PoolError if the offer has failed for a temporary reason
   */
  async start<T extends LocatedAllocation>(
    scope: Scope,
    call: HookCall,
    start: HookStart<T>,
    ownRecords: OwnRecords = () => this.#recordsOfProgram(scope, call),
  ): Promise<HookOrders & { readonly results: readonly T[] }> {
    // A host's token may name another host, to hand a VM over. It cannot speak for that host.
    if ((scope.host ?? call.host) !== call.host) return { results: await start.allocate() };

    const folder = await HookFolder.of(call);
    const vmId = foldVm(start.vmId);
    const hearing = await this.#hear(scope, folder, vmId);
    if ('wanted' in hearing) return { ...hearing, results: [] };

    const { upkeep, answer, doubtful } = hearing;
    const { results = [], refusal } = await this.#allocate(scope, folder, start, answer);

    const replaced = refusal ? new Set<string>() : upkeep.saveStart(vmId, results);
    await upkeep.renew();
    if (hearing.isTrusted) await upkeep.copy(await ownRecords());

    const current = new Set(results.map((result) => addressOf(vmId, result).ip));
    const unreadable = hearing.unreadable.filter((file) => refusal ?? file.vmId !== vmId);
    const warnings = [
      ...(answer?.not_heard === undefined ? folderWarningsOf(call, unreadable) : [answer.not_heard]),
      ...(answer ? offerWarningsOf(answer, { vmId, replaced, current }) : []),
    ];
    const isOffered = call.files !== 'none' && (answer !== undefined || doubtful.length === 0);
    if (!isOffered && !refusal) warnings.push(NOT_OFFERED);
    const isArriving = call.isDomain && results.some(({ allocation }) => allocation.attributes.host !== call.host);
    return { ...folder.changes, isOffered, isArriving, note: hearing.note(), warnings, refusal, results };
  }

  /**
   * Brings back the host's lost addresses. Unlike a start, the command fails unless all is well.
   *
   * @throws PoolError as {@link HostLists.offer}
   */
  async offer(
    scope: Scope,
    call: HookCall,
    ownRecords: OwnRecords = () => this.#recordsOfProgram(scope, call),
  ): Promise<HookOrders> {
    const folder = await HookFolder.of(call);
    const offered = folder.files.filter(({ isOutdated }) => !isOutdated).length;
    const hearing = await this.#hear(scope, folder);
    if ('wanted' in hearing) return hearing;

    const { upkeep, answer, unreadable } = hearing;
    await upkeep.renew();
    if (hearing.isTrusted) await upkeep.copy(await ownRecords());

    const sayings = [`Saved responses offered from ${call.folder}: ${offered}`];
    if (answer?.restored.length) sayings.push(`Addresses brought back: ${answer.restored.length}`);
    const warnings = answer ? offerWarningsOf(answer) : [];
    const failure =
      answer?.not_heard ??
      (call.otherFolder && otherUrlText(call.otherFolder, call.folder)) ??
      folderWarningsOf(call, unreadable)[0] ??
      (warnings[0] && 'not every saved address has come back: follow the warnings above, and offer again');
    return { ...folder.changes, isOffered: true, note: hearing.note(), warnings, sayings, failure };
  }

  /** Offers the doubtful files, or asks for their contents. @param vmId the VM that starts; undefined for the command `offer` */
  async #hear(requested: Scope, folder: HookFolder, vmId?: string): Promise<Hearing | Question> {
    // The addresses come back even if the hook has given up meanwhile.
    const scope = { ...requested, sender: undefined };
    const { call } = folder;
    const isSent = ({ name }: SavedFile): boolean => call.isSent(name);
    let doubtful = await doubtfulFiles(this.#core, scope, folder);

    if (!doubtful.every(isSent)) {
      // An empty offer would make the server forget the addresses that it withholds.
      if (doubtful.some(isSent)) {
        await this.#offerFiles(scope, folder, doubtful.filter(isSent), vmId, STILL_SENDING);
        doubtful = await doubtfulFiles(this.#core, scope, folder);
      }

      // The last request must have every file that stays doubtful. If those fill a piece, the names of the others must do.
      const sent = doubtful.filter(isSent);
      const piece = [...sent, ...doubtful.filter((file) => !isSent(file))].slice(0, PIECE);
      if (piece.length > sent.length) return { ...folder.changes, wanted: namesOfVms(folder, piece, vmId) };
    }

    return this.#offerFiles(scope, folder, doubtful, vmId);
  }

  /** Judges the note, offers these files, and settles them. @param partial why the files are not all doubtful ones */
  async #offerFiles(
    scope: Scope,
    folder: HookFolder,
    doubtful: readonly SavedFile[],
    vmId: string | undefined,
    partial?: string,
  ): Promise<Hearing | Question> {
    const { call } = folder;
    const { host, program, note } = call;
    const command = vmId === undefined ? 'offer' : 'start';
    const { live, unreadable } = await readDoubtful(folder, doubtful);
    const obstacle = partial ?? obstacleOf(call, unreadable);
    // Any folder can get copies, so only other files show that the starts use this one.
    const hasResponses = folder.files.some(({ address }) => !address?.isCopy);
    const visit = await this.#hostLists.visit(scope, { host, program, command, note, obstacle, hasResponses });

    if (visit.isAwaited && program === 'hook') {
      const strays = await straysIn(this.#core, scope, folder);
      visit.strays = strays.map(({ dispute }) => dispute);
      // The hook first deletes the files of the VMs that have stopped here, because a dispute would keep those from being released.
      const files = strays.slice(0, MAX_CHANGES.start).map(({ file }) => file);
      if (partial === undefined && !files.every(({ name }) => call.isSent(name))) {
        const wanted = namesOfVms(folder, [...doubtful.slice(0, PIECE), ...files], vmId);
        return { ...folder.changes, elsewhere: files.map((file) => file.vmId), wanted };
      }
    }

    let answer: OfferAnswer | undefined;
    const hasFiles = call.files !== 'none' && call.unusable === undefined;
    const offered = new Set(doubtful);
    try {
      if (hasFiles || visit.isAwaited) {
        answer = await this.#hostLists.offer(scope, {
          hosts: new Set([host]),
          live,
          visit,
          isComplete: command === 'offer' && partial === undefined,
          hasOtherResponse: (id) => startedFilesOf(folder, id).some((file) => !offered.has(file)),
        });
      }
    } catch (error) {
      const mayGoOn = command === 'start' && error instanceof PoolError && !TEMPORARY.has(error.code);
      if (!mayGoOn) throw error;
    }

    const upkeep = new FolderUpkeep(this.#core, scope, folder, MAX_CHANGES[command]);
    if (answer) await upkeep.settle(doubtful, answer, vmId);

    const isTrusted = obstacle === undefined && answer !== undefined && answer.not_heard === undefined;
    return { upkeep, doubtful, answer, unreadable, isTrusted, note: () => visit.note() };
  }

  async #allocate<T extends LocatedAllocation>(
    scope: Scope,
    folder: HookFolder,
    start: HookStart<T>,
    answer: OfferAnswer | undefined,
  ): Promise<{ results?: readonly T[]; refusal?: PoolError }> {
    try {
      if (!start.isMigrating) await this.#checkRecords(scope, folder, start.vmId, answer);
      return { results: await start.allocate() };
    } catch (error) {
      if (error instanceof PoolError) return { refusal: error };
      throw error;
    }
  }

  /**
   * After a loss, the pool may record an address for this VM that another VM has got since. A release deletes the VM's files, so a VM
   * without any counts as new: it waits for the other hosts, and gets another address if one of them has reported the recorded one.
   */
  async #checkRecords(scope: Scope, folder: HookFolder, id: string, answer: OfferAnswer | undefined): Promise<void> {
    const { host, files, note, releasesOnStop, isDomain } = folder.call;
    if (files === 'none') return;

    const vmId = foldVm(id);
    const endsByItself = releasesOnStop || isDomain;
    const records = this.#vms
      .releasable(scope, id)
      .filter(
        ({ allocation: { attributes } }) =>
          endsByItself || hasOwnCleanup(attributes) || (note !== undefined && attributes.host === host),
      );
    // A migrating VM already runs. Its record says so, even if the call does not.
    if (records.some(({ allocation }) => allocation.attributes.migrating_to === host)) return;

    const isStopped = startedFilesOf(folder, vmId).length === 0;
    const outdated = isStopped ? records.filter((record) => this.#hostLists.isOutdated(scope, record)) : [];
    if (outdated[0]) {
      const { network, allocation } = outdated[0];
      await this.#vms.release(scope, { vmId: id, vrf: network.vrf, ip: network.ipAt(allocation.offset) });
    } else if (endsByItself && answer?.messages.some(({ owner }) => owner === vmId)) {
      const text = `${vmId} must not start, because its address is saved for a VM that runs or has crashed: follow the warning above, and try again`;
      throw new PoolError('address_taken', text, { vm_id: vmId });
    }
  }

  /** Leaves out what another program releases: that would not remove the file, and the address would come back after a loss. */
  #recordsOfProgram(scope: Scope, { host, program }: HookCall): Promise<LocatedAllocation[]> {
    const { pool, visibility } = this.#core;
    return new TimeSlicer().filter(pool.ofHost(host), (located) => {
      const { attributes } = located.allocation;
      const isOfOther =
        program === 'vm-run'
          ? attributes.lifetime === undefined
          : hasOwnCleanup(attributes) || isReleasedByAgent(this.#agents, located);
      return !isOfOther && !attributes.floating && visibility.canSee(scope, located.network);
    });
  }
}

/** Returns the files that starts of a VM have saved, and that still count. */
function startedFilesOf(folder: HookFolder, vmId: string): SavedFile[] {
  return folder.filesOf(vmId).filter(({ address, isOutdated }) => !address?.isCopy && !isOutdated);
}

/** A file is judged together with the others of its VM. @param vmId the VM that starts */
function namesOfVms(folder: HookFolder, files: readonly SavedFile[], vmId = ''): string[] {
  const vmIds = new Set([vmId, ...files.map((file) => file.vmId)]);
  return [...vmIds].flatMap((id) => folder.filesOf(id).map(({ name }) => name));
}

function folderWarningsOf(call: HookCall, unreadable: readonly SavedFile[]): string[] {
  if (call.unusable !== undefined) return [unusableText(call.unusable)];
  if (call.note === undefined && call.otherFolder !== undefined) return [otherUrlText(call.otherFolder, call.folder)];
  return unreadable.slice(0, 1).map((file) => damagedText(call, file));
}
