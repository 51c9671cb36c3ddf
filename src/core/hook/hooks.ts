/*
 * The server decides for config/vm-hook.sh. The hook keeps one file for each address, and lists their names with every start (file-name.ts).
 *
 *     1. doubts.ts    If the pool has each named address, the start goes on. Otherwise nothing changes, and the hook is asked for the
 *                     contents. The doubtful ones are offered (../host-lists/), which brings back what the pool has lost.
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
import { takeHooksNames } from './nic-names.ts';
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
  /** Undefined if the offer was not made, or was refused. */
  readonly answer: OfferAnswer | undefined;
  readonly unreadable: readonly SavedFile[];
  /** Whether the folder may get copies and the note. It would then look like that of a host that has been heard. */
  readonly isTrusted: boolean;
  readonly note: () => string | undefined;
}

/** The maximum number of files that one answer changes. A start must stay quick. */
const MAX_CHANGES = { start: 200, offer: 1000 } as const;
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
    const doubtful = await doubtfulFiles(this.#core, scope, folder);
    // This comes before the offer, because an empty one would make the server forget the addresses that it withholds.
    if (doubtful.length > 0 && call.files === 'names') return { needsContents: true, results: [] };

    const vmId = foldVm(start.vmId);
    const hearing = await this.#hear(scope, folder, doubtful, vmId);
    const { upkeep, answer } = hearing;
    const { results = [], refusal } = await this.#allocate(scope, folder, start, answer);

    const replaced = refusal ? new Set<string>() : upkeep.saveStart(vmId, results);
    await upkeep.renew(false);
    if (hearing.isTrusted) await upkeep.copy(await ownRecords());

    const current = new Set(results.map((result) => addressOf(vmId, result).ip));
    const unreadable = hearing.unreadable.filter((file) => refusal ?? file.vmId !== vmId);
    const warnings = [
      ...(answer?.not_heard === undefined ? folderWarningsOf(call, unreadable) : [answer.not_heard]),
      ...(answer ? offerWarningsOf(answer, { vmId, replaced, current }) : []),
    ];
    const isOffered = call.files !== 'none' && (answer !== undefined || doubtful.length === 0);
    if (!isOffered && !refusal) warnings.push(NOT_OFFERED);
    return { ...folder.changes, isOffered, note: hearing.note(), warnings, refusal, results };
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
    const doubtful = await doubtfulFiles(this.#core, scope, folder);
    if (doubtful.length > 0 && call.files === 'names') return { needsContents: true };

    const hearing = await this.#hear(scope, folder, doubtful);
    const { upkeep, answer, unreadable } = hearing;
    await upkeep.renew(call.files === 'all');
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

  /** Judges the note, offers the doubtful files, and settles them. @param vmId the VM that starts; undefined for the command `offer` */
  async #hear(scope: Scope, folder: HookFolder, doubtful: readonly SavedFile[], vmId?: string): Promise<Hearing> {
    const { call } = folder;
    const { host, program, note } = call;
    const command = vmId === undefined ? 'offer' : 'start';
    const { live, unreadable } = await readDoubtful(folder, doubtful);
    const obstacle = obstacleOf(call, unreadable);
    // Any folder can get copies, so only other files show that the starts use this one.
    const hasResponses = folder.files.some(({ address }) => !address?.isCopy);
    const visit = await this.#hostLists.visit(scope, { host, program, command, note, obstacle, hasResponses });
    if (visit.isAwaited && program === 'hook') visit.strays = await straysIn(this.#core, scope, folder);

    let answer: OfferAnswer | undefined;
    const hasFiles = call.files !== 'none' && call.unusable === undefined;
    try {
      if (hasFiles || visit.isAwaited) {
        answer = await this.#hostLists.offer(scope, {
          hosts: new Set([host]),
          live,
          visit,
          isComplete: command === 'offer',
          hasOtherResponse: (id) => startedFilesOf(folder, id).some((file) => !doubtful.includes(file)),
        });
      }
    } catch (error) {
      if (command === 'offer' || !(error instanceof PoolError) || TEMPORARY.has(error.code)) throw error;
    }

    const upkeep = new FolderUpkeep(this.#core, scope, folder, MAX_CHANGES[command]);
    if (answer) await upkeep.settle(doubtful, answer, vmId);

    const isTrusted = obstacle === undefined && answer !== undefined && answer.not_heard === undefined;
    return { upkeep, answer, unreadable, isTrusted, note: () => visit.note() };
  }

  async #allocate<T extends LocatedAllocation>(
    scope: Scope,
    folder: HookFolder,
    start: HookStart<T>,
    answer: OfferAnswer | undefined,
  ): Promise<{ results?: readonly T[]; refusal?: PoolError }> {
    try {
      if (!start.isMigrating) await this.#checkRecords(scope, folder, start.vmId, answer);
      const results = await start.allocate();
      return { results: folder.call.releasesOnStop ? await takeHooksNames(this.#core, scope, results) : results };
    } catch (error) {
      if (error instanceof PoolError) return { refusal: error };
      throw error;
    }
  }

  /**
   * After a loss, the pool may record an address for this VM that another VM has got since. If stopping releases, a stopped VM has no file,
   * so it counts as new: it waits for the other hosts, and gets another address if one of them has reported the recorded one. That
   * also holds for the addresses that vm-run.sh and CNI release. A VM that vm-run.sh has kept still has its file.
   */
  async #checkRecords(scope: Scope, folder: HookFolder, id: string, answer: OfferAnswer | undefined): Promise<void> {
    const { host, program, releasesOnStop } = folder.call;
    if (program === 'hook' && !releasesOnStop) return;

    const vmId = foldVm(id);
    const records = this.#vms
      .releasable(scope, id)
      .filter(({ allocation }) => releasesOnStop || hasOwnCleanup(allocation.attributes));
    // A migrating VM already runs. libvirt's second call for it does not say so, but its record does.
    if (records.some(({ allocation }) => allocation.attributes.migrating_to === host)) return;

    const isStopped = startedFilesOf(folder, vmId).length === 0;
    const outdated = isStopped ? records.filter((record) => this.#hostLists.isOutdated(scope, record)) : [];
    if (outdated[0]) {
      const { network, allocation } = outdated[0];
      await this.#vms.release(scope, { vmId: id, vrf: network.vrf, ip: network.ipAt(allocation.offset) });
    } else if (releasesOnStop && answer?.messages.some(({ owner }) => owner === vmId)) {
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

function folderWarningsOf(call: HookCall, unreadable: readonly SavedFile[]): string[] {
  if (call.unusable !== undefined) return [unusableText(call.unusable)];
  if (call.note === undefined && call.otherFolder !== undefined) return [otherUrlText(call.otherFolder, call.folder)];
  return unreadable.slice(0, 1).map((file) => damagedText(call, file));
}
