/*
 * A visit is a start, an offer, or a complete list: a call with which a host can bring back its addresses. The host joins the roster with
 * its first visit. After a loss, a visit that has all addresses of its host ends the wait for that host.
 */
import type { ErrorCode } from '../../base/errors.ts';
import { DAY_MS } from '../../base/time-units.ts';
import type { Core } from '../engine/core.ts';
import { realmOf } from '../engine/scope/caller-realm.ts';
import type { Scope } from '../engine/scope/scope.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import {
  type RosterDispute,
  type GuestProgram,
  type HostReporter,
  type ReporterKey,
  type RosterOrigin,
  SITE_REALM,
} from '../roster/events.ts';
import { NO_ORIGIN, reporterEvent } from '../roster/loss.ts';
import { parseNote } from '../roster/note.ts';
import { holdsAddresses, coversReporter } from '../roster/survey.ts';
import { staleAdvice } from './advice.ts';
import type { ListFact } from './facts.ts';
import type { HostNotes } from './host-notes.ts';
import type { HostWait } from './host-wait.ts';
import type { ReceivedList } from './list.ts';

/** What a script says about itself and its folder. */
export interface VisitRequest {
  readonly host: string;
  readonly program: GuestProgram;
  readonly command: 'start' | 'offer';
  /** The note in its folder. */
  readonly note: string | undefined;
  /** Why this call cannot speak for its host, and the remedy, as a clause that follows "hv1 has reported, but". */
  readonly obstacle: string | undefined;
  /** Whether the folder has any saved response. */
  readonly hasResponses: boolean;
}

/** A script's call while it is being handled. */
export interface Visit extends Report {
  /** Whether the call must make an offer even if no file is doubtful, because only an offer hears its host. */
  readonly isAwaited: boolean;
  /** Returns the note that the folder should have from now on, or undefined to leave it. Call it last, and only if the call is complete. */
  note(): string | undefined;
}

/** For whom a call speaks. */
interface Report {
  readonly programs: readonly GuestProgram[];
  readonly obstacle: string | undefined;
  /** Whether one of our scripts calls. False for the offers of a timer that still runs the hook of 1.2.0. */
  readonly isOfScript: boolean;
  /** The host's addresses that the data records for the same VM on another host. The script's use case sets them before the offer. */
  strays?: readonly RosterDispute[];
  /** Set once the offer has left an address unprotected. */
  isIncomplete?: boolean;
}

const MAX_DISPUTED = 1000;

const LIMITED_TOKEN =
  "its token is limited to some networks, and cannot speak for a whole host. Use the host's own token (--own), or one without limits";
const UNUSED_FOLDER =
  'no VM was started with the folder of that offer. Repeat it with the user and the variables of the starts, or start a VM';
const OLD_TIMER =
  'that offer was empty, and came from an older vm-hook.sh than its starts use. Let the timer run the new script, or start a VM';

/** The refusals of a repair that keep new VMs from the address too. */
const UNAVAILABLE: ReadonlySet<ErrorCode> = new Set([
  'address_taken',
  'address_reserved',
  'invalid_address',
  'network_draining',
]);

export class HostVisits {
  readonly #core: Core;
  readonly #wait: HostWait;
  readonly #notes: HostNotes;

  constructor(core: Core, wait: HostWait, notes: HostNotes) {
    this.#core = core;
    this.#wait = wait;
    this.#notes = notes;
  }

  /** Whether the data has had a loss, or `--wait-for` says that it may have. */
  get isRecovering(): boolean {
    return this.#wait.site.roster.generationOf(SITE_REALM) > 0 || this.#wait.hasNamedHosts;
  }

  /** Judges a script's note, and records its host. @throws PoolError as the store, if a loss cannot be recorded */
  async begin(scope: Scope, request: VisitRequest): Promise<Visit> {
    const { host, program, command } = request;
    const note = parseNote(request.note ?? '');
    if (note) await this.#notes.judge(scope, host, [note]);

    const isStart = command === 'start';
    const started = [...new Set([...(note?.programs ?? []), ...(isStart ? [program] : [])])];
    const programs = isStart || !this.#isOnlyOffering(scope, request) ? started : [...new Set([...started, program])];
    const obstacle = request.obstacle ?? (programs.length === 0 ? UNUSED_FOLDER : undefined);
    await this.join(scope, host, programs, { hasStarted: isStart && obstacle === undefined ? program : undefined });

    const visit: Visit = {
      programs,
      obstacle,
      isOfScript: true,
      isAwaited: this.#mustHear(scope, host, programs.length > 0 ? programs : [program]),
      note: () => {
        const isWhole = obstacle === undefined && !visit.isIncomplete;
        if (isWhole) this.#noteReport(scope, host, programs, true);

        // A note would make a folder that lacks responses look complete to the next call.
        const mayKeepNote = note !== undefined || obstacle === undefined;
        return mayKeepNote ? this.#notes.write(scope, host, { programs: started }) : undefined;
      },
    };
    return visit;
  }

  /** Records that these programs report for a host. A VM must start even if the store refuses that, so the next call tries again. */
  async join(
    scope: Scope,
    host: string,
    programs: readonly GuestProgram[],
    { hasStarted }: { readonly hasStarted?: GuestProgram | undefined } = {},
  ): Promise<void> {
    const { changes, now } = this.#core;
    const decide = (origin: RosterOrigin) =>
      programs.flatMap((program) =>
        this.#decideJoin(scope, keyOf(scope, host, program), program === hasStarted, origin),
      );
    await this.#notes.tryToBeginRun();
    if (decide({ ...NO_ORIGIN, at: now() }).length > 0) await changes.optionally(() => changes.run(scope, decide));

    const realm = realmOf(scope);
    if (this.#wait.site.roster.ofHost(host).some((each) => each.realm === realm)) {
      this.#wait.noteCall(realm, host, now());
    }
  }

  /** Returns the note for a response that a host's program may save and send back, if that host reports. */
  noteFor(scope: Scope, host: string): string | undefined {
    const isReporter = this.#wait.site.roster.find(keyOf(scope, host, 'hook')) !== undefined;
    return isReporter ? this.#notes.write(scope, host) : undefined;
  }

  /** Returns when the loss was noticed, if the sender of a list has yet to be heard since then. */
  pendingLossOf({ scope, source }: ReceivedList, programs: readonly GuestProgram[] = ['hook']): number | undefined {
    const isUnheard = this.#coveredBy(scope, source.host, programs).some(({ status }) => status !== 'heard');
    return isUnheard ? this.#wait.site.roster.lostAt(realmOf(scope)) : undefined;
  }

  /**
   * Judges a record for whose VM the starting host has no response, although a stop releases its addresses. If the record is older than the
   * last loss, the VM may have released the address since.
   *
   * @returns whether another VM is known to have the address
   * @throws PoolError `agents_pending` while that is not known
   */
  isOutdated(scope: Scope, { network, allocation }: LocatedAllocation): boolean {
    if (allocation.allocated_at > (this.#wait.site.roster.lostAt(realmOf(scope)) ?? -Infinity)) return false;

    this.#wait.refuseChoice(network, scope);
    const span = { first: allocation.offset, last: allocation.offset };
    return this.#core.obstacles.in(network).listedForOther(span, allocation) !== undefined;
  }

  /** Judges the notes in the entries of a list or an offer. Call it before the repairs. */
  async judgeEntries({ scope, source, notes }: ReceivedList): Promise<void> {
    const parsed = [...notes].flatMap((text) => parseNote(text) ?? []);
    await this.#notes.judge(scope, source.host, parsed);
  }

  /**
   * Takes a list or an offer that has all addresses of its host, after its repairs. Returns why it does not count, if that matters.
   *
   * @param report absent if the sender is not one of our scripts
   */
  async hear(
    list: ReceivedList,
    report: Report = { programs: ['hook'], obstacle: undefined, isOfScript: false },
  ): Promise<string | undefined> {
    const { scope, entries } = list;
    const { host } = list.source;
    const { programs } = report;
    const stated = !report.isOfScript && this.#isLeftBehind(list) ? OLD_TIMER : report.obstacle;
    const unprotected = entries.find(({ fact }) => mustComeBackFirst(fact));
    report.isIncomplete = unprotected !== undefined;

    const obstacle = stated ?? (unprotected && obstacleOf(unprotected.fact));
    if (stated === undefined) this.#noteReport(scope, host, programs, !unprotected);
    if (obstacle === undefined) await this.#markHeard(list, report);
    if (!this.#wait.isOn) return undefined;

    // A tenant can send any host's name, and knows nothing of the other tenants' guests there. The answer reveals no awaited name.
    const realm = realmOf(scope);
    if (realm !== SITE_REALM && this.#wait.unheardNames.length > 0) {
      if (this.#wait.unheardNames.includes(host)) this.#wait.noteObstacle(host, LIMITED_TOKEN);
      return `This report does not count for --wait-for, because ${LIMITED_TOKEN}`;
    }

    const isAwaited = this.#isAwaited(scope, host, programs.length > 0 ? programs : ['hook']);
    if (realm === SITE_REALM) this.#wait.noteObstacle(host, isAwaited ? obstacle : undefined);
    return isAwaited && obstacle !== undefined ? `ippool still waits for ${host}, because ${obstacle}` : undefined;
  }

  /**
   * An empty offer may come from a timer that reads the wrong folder. So an offer speaks for the programs that have started guests with its
   * folder. It speaks for its own program too only while no start has chosen a folder, as on a host whose guests were there before the hook.
   */
  #isOnlyOffering(scope: Scope, { host, program, note, hasResponses }: VisitRequest): boolean {
    const reporter = this.#wait.site.roster.find(keyOf(scope, host, program));
    if (reporter?.has_started) return false;

    const mayHaveGuests = reporter?.is_inferred === true || holdsAddresses(this.#core.pool, { name: host, program });
    return hasResponses || note !== undefined || !mayHaveGuests || !this.#isAwaited(scope, host, [program]);
  }

  /** The hook takes over the responses of 1.2.0, so a timer that still runs that release finds none. */
  #isLeftBehind({ scope, source, ids }: ReceivedList): boolean {
    const reporter = this.#wait.site.roster.find(keyOf(scope, source.host, 'hook'));
    return source.kind === 'offer' && ids.size === 0 && reporter?.has_started === true;
  }

  #decideJoin(scope: Scope, key: ReporterKey, isStart: boolean, origin: RosterOrigin) {
    const { roster } = this.#wait.site;
    const networks = scope.networks && [...scope.networks];
    const old = roster.find(key);
    const has_started = isStart ? true : old?.has_started;

    const isRecent = origin.at - (old?.called_at ?? -Infinity) < DAY_MS;
    const limits = joinedNetworks(old, networks);
    if (isRecent && has_started === old?.has_started && limits?.length === old?.networks?.length) return [];
    if (!roster.hasRoomFor(key)) return [];

    const held_at = old?.held_at ?? origin.at;
    const reporter = { ...key, networks: limits, has_started, disputed: old?.disputed, called_at: origin.at, held_at };
    return [reporterEvent(reporter, old?.status ?? 'idle', origin)];
  }

  async #markHeard(
    { scope, source: { host }, entries }: ReceivedList,
    { programs, strays = [] }: Report,
  ): Promise<void> {
    if (!this.#mustHear(scope, host, programs)) return;

    const reported = [...entries.flatMap(({ fact }) => disputeOf(fact) ?? []), ...strays].slice(0, MAX_DISPUTED);
    const decide = (origin: RosterOrigin) =>
      this.#coveredBy(scope, host, programs).flatMap((reporter) => decideHeard(reporter, reported, origin) ?? []);
    if (decide(NO_ORIGIN).length > 0) await this.#core.changes.run(scope, decide);
    await this.#wait.settleNamedHosts(scope);
  }

  #noteReport(scope: Scope, host: string, programs: readonly GuestProgram[], isWhole: boolean): void {
    for (const reporter of this.#coveredBy(scope, host, programs)) this.#notes.noteReport(reporter, isWhole);
  }

  /** After a loss, an idle reporter is heard too, so that a later note cannot make it awaited. */
  #mustHear(scope: Scope, host: string, programs: readonly GuestProgram[]): boolean {
    const { roster } = this.#wait.site;
    const hasHadLoss = roster.generationOf(SITE_REALM) + roster.generationOf(realmOf(scope)) > 0;
    if (!hasHadLoss) return this.#isAwaited(scope, host, programs);
    return this.#coveredBy(scope, host, programs).some(
      ({ status, disputed }) => status !== 'heard' || disputed !== undefined,
    );
  }

  #isAwaited(scope: Scope, host: string, programs: readonly GuestProgram[]): boolean {
    if (realmOf(scope) === SITE_REALM && this.#wait.unheardNames.includes(host)) return true;
    return this.#coveredBy(scope, host, programs).some(({ status }) => status === 'awaited');
  }

  #coveredBy(scope: Scope, host: string, programs: readonly GuestProgram[]) {
    const caller = { realm: realmOf(scope), networks: scope.networks && [...scope.networks] };
    return this.#wait.site.roster
      .ofHost(host)
      .filter((reporter) => programs.some((each) => each === reporter.program) && coversReporter(caller, reporter));
  }
}

function keyOf(scope: Scope, name: string, program: GuestProgram): ReporterKey {
  return { name, program, realm: realmOf(scope) };
}

/** Once a reporter is heard, its disputes can only end. Otherwise a token could withhold any address at any time. */
function decideHeard(reporter: HostReporter, reported: readonly RosterDispute[], origin: RosterOrigin) {
  const { status, disputed: before = [] } = reporter;
  const textOf = ({ network, ip, vm_id }: RosterDispute) => `${network} ${ip} ${vm_id}`;
  const lasting = new Set(reported.map(textOf));
  const disputed = status === 'heard' ? before.filter((each) => lasting.has(textOf(each))) : reported;

  if (status === 'heard' && disputed.length === before.length) return undefined;
  return reporterEvent({ ...reporter, disputed: disputed.length > 0 ? disputed : undefined }, 'heard', origin);
}

/** Returns the address of an entry that another allocation, a reservation, or another guest has kept from coming back. */
function disputeOf({ networkId, ip, vm_id, problem, withheldFor }: ListFact): RosterDispute | undefined {
  const isBlocked =
    problem !== undefined &&
    (['address_taken', 'address_reserved'].includes(problem.code) || withheldFor !== undefined);
  return isBlocked && networkId !== undefined ? { network: networkId, ip, vm_id } : undefined;
}

/** A host may use a different token for each network, so it holds up all networks that any of its tokens has seen. */
function joinedNetworks(old: HostReporter | undefined, networks: readonly string[] | undefined) {
  if (!old || old.is_inferred) return networks;
  return old.networks && networks && [...new Set([...old.networks, ...networks])];
}

function obstacleOf({ source, vm_id, ip, problem }: ListFact): string {
  const token =
    problem?.code === 'network_not_found' ? '. If the network exists, give the host a token that sees it' : '';
  return `${ip} of ${vm_id} is not back. ${problem?.reason ?? ''}${token}. ${staleAdvice(source, vm_id, ip)}`;
}

/** Whether a new VM could get the address of an entry whose repair has failed, now or once a lost network has been added again. */
function mustComeBackFirst({ problem, withheldFor }: ListFact): boolean {
  return problem !== undefined && withheldFor === undefined && !UNAVAILABLE.has(problem.code);
}
