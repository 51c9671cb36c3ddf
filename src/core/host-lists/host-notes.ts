// Writes the notes that hosts keep, and begins a wait if a note that comes back proves a loss. ../roster/note.ts has their format.
import { finish } from '../../base/collections/steps.ts';
import { MAX_NAMES_LENGTH } from '../../base/short-notes.ts';
import { HOUR_MS } from '../../base/time-units.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { Core } from '../engine/core.ts';
import { newId } from '../engine/id.ts';
import { realmOf } from '../engine/scope/caller-realm.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { type GuestProgram, type ReporterKey, reporterKeyOf, type RosterOrigin, SITE_REALM } from '../roster/events.ts';
import { decideLoss, decideMoreAwaited, NO_ORIGIN } from '../roster/loss.ts';
import {
  encodeReporters,
  formatNote,
  type HostNote,
  lossesSince,
  type NotedReporter,
  provesLoss,
  reportersOfNote,
} from '../roster/note.ts';
import { isTokenRealm } from '../roster/realm.ts';
import { isRosterEvent } from '../roster/reducer.ts';
import {
  holdsAddresses,
  type InferredReporter,
  isToAwait,
  isUnknownReporter,
  livingAgents,
  surveyAllocations,
} from '../roster/survey.ts';
import type { DomainEvent, Reducers } from '../store/reducers.ts';
import type { HostWait } from './host-wait.ts';
import type { ListLog } from './list.ts';

export interface HostNotesOptions {
  readonly wait: HostWait;
  readonly reducers: Pick<Reducers, 'afterRestore'>;
  /** Whether the user has chosen to lose the data at every stop. There are no notes then. */
  readonly isVolatile: boolean;
  readonly log?: ListLog | undefined;
}

interface NoteOptions {
  /** Those that have started guests with the host's folder. */
  readonly programs?: readonly GuestProgram[];
  /** The room for the names of hosts with scripts, in characters. A script's own note has no such limit. */
  readonly maxScriptsLength?: number;
}

const SELF: Scope = { actor: 'ippool', requestId: 'run' };
/** An offer has a note in each response, and each may cost a commit. The newest ones know the most. */
const MAX_JUDGED = 20;

/** The reporters that a loss must await. The two kinds are chosen separately, so that neither crowds out the other. */
interface Candidates {
  readonly scripts: readonly NotedReporter[];
  readonly agents: readonly NotedReporter[];
}

export class HostNotes {
  readonly #core: Core;
  readonly #options: HostNotesOptions;
  #hasBegun = false;
  /** The reporters that have sent all their addresses to this process. No loss that a note proves can be later than that. */
  readonly #reported = new Set<string>();
  /** Finding these takes a pass over all allocations, so it is done once. Later hosts join by calling. */
  #inferred: readonly InferredReporter[] | undefined;
  #surveyed: Promise<void> | undefined;
  /** The candidates of each realm, and the reporters in each host's note. */
  #cache = { key: '', byRealm: new Map<string, Candidates>(), byHost: new Map<string, string>() };

  constructor(core: Core, options: HostNotesOptions) {
    this.#core = core;
    this.#options = options;
  }

  /**
   * Ends the previous run, if there is one. Call it before the first write. Otherwise the writes to an old copy would count for a run that
   * went on in the lost data, and could hide the loss.
   */
  async open(): Promise<void> {
    if (this.#options.wait.site.roster.currentRun && !this.#options.isVolatile) await this.#beginRun();
  }

  async #beginRun(): Promise<void> {
    const { roster } = this.#options.wait.site;
    await this.#core.changes.run(SELF, (origin) => {
      const number = (roster.currentRun?.number ?? 0) + 1;
      const run = newId('run', this.#core.random).slice('run-'.length);
      return this.#hasBegun ? [] : [{ type: 'run_began', number, run, ...origin }];
    });
    this.#hasBegun = true;
  }

  /**
   * Begins this process's run, unless it has. A site on which no host reports needs none. If the store refuses, the next call tries again.
   *
   * @throws PoolError `store_unavailable`
   */
  async tryToBeginRun(): Promise<void> {
    if (!this.#hasBegun && !this.#options.isVolatile) await this.#core.changes.optionally(() => this.#beginRun());
    if (!this.#inferred) await (this.#surveyed ??= this.#survey());
  }

  /** Makes the passes over all allocations that a host's first call needs, and lets other requests run meanwhile. */
  async #survey(): Promise<void> {
    const { site } = this.#options.wait;
    const slicer = new TimeSlicer();
    await slicer.run(site.pool.onHost('', 0));
    this.#inferred = (await slicer.run(surveyAllocations(site))).inferred;
  }

  /** Returns the note that a host should keep from now on. */
  write(
    scope: Scope,
    host: string,
    { programs = [], maxScriptsLength = Infinity }: NoteOptions = {},
  ): string | undefined {
    if (!this.#hasBegun) return undefined;
    const realm = realmOf(scope);
    const reporters = this.#reportersFor(realm, host, maxScriptsLength);
    return formatNote(this.#options.wait.site.roster, realm, programs, reporters);
  }

  /** Whether a note proves a loss that is not fully recorded yet. */
  showsLoss(scope: Scope, note: HostNote): boolean {
    if (this.#options.isVolatile) return false;
    return provesLoss(this.#options.wait.site.roster, note, realmOf(scope)) && this.#isNews(scope, note);
  }

  /** Begins or extends a wait if the notes prove a loss. A healthy site's notes cost no I/O. @throws PoolError as the store */
  async judge(scope: Scope, host: string, notes: Iterable<HostNote>): Promise<void> {
    if (this.#options.isVolatile) return;

    const realm = realmOf(scope);
    const { roster } = this.#options.wait.site;
    const suspects = [...notes].filter((note) => provesLoss(roster, note, realm)).sort(byNewest);

    // A node of a cluster may merely lag, so the commit decides again after it has caught up.
    for (const note of suspects.slice(0, MAX_JUDGED)) {
      if (!this.#isNews(scope, note)) continue;
      const events = await this.#core.changes.run(scope, (origin) => this.#decide(scope, note, origin));
      if (!events.some(({ type }) => type === 'loss_noticed')) continue;
      this.#options.log?.warn(
        { host },
        `The note of ${host} shows that data was lost: new VMs wait until all known hosts have reported`,
      );
    }
  }

  /** Notes whether a reporter has just sent all of its addresses. */
  noteReport(reporter: ReporterKey, isWhole: boolean): void {
    if (isWhole) this.#reported.add(reporterKeyOf(reporter));
    else this.#reported.delete(reporterKeyOf(reporter));
  }

  /** Saved responses keep their notes for as long as their VMs exist, so most notes that prove a loss have been dealt with. */
  #isNews(scope: Scope, note: HostNote): boolean {
    const { site } = this.#options.wait;
    const losses = lossesSince(site.roster, note, realmOf(scope));
    if (losses !== 1) return losses === 0;
    return (
      !site.roster.isResumed(realmOf(scope)) && decideMoreAwaited(site, notedIn(scope, note), NO_ORIGIN).length > 0
    );
  }

  #decide(scope: Scope, note: HostNote, origin: RosterOrigin): DomainEvent[] {
    const { wait, reducers } = this.#options;
    const { site } = wait;
    const realm = realmOf(scope);
    if (!this.showsLoss(scope, note)) return [];

    const noted = notedIn(scope, note);
    if (lossesSince(site.roster, note, realm) > 0) return decideMoreAwaited(site, noted, origin);

    // If the loss is within the present run, this process has gone back too, as with a snapshot of a running machine.
    if (note.run === site.roster.currentRun?.run) this.#reported.clear();

    const hasReported = (reporter: ReporterKey) => this.#reported.has(reporterKeyOf(reporter));
    const generation = realm === SITE_REALM ? note.siteGeneration : note.realmGeneration;
    const own = decideLoss(site, { realm, generation, noted, hasReported }, origin);
    const others = realm === SITE_REALM ? reducers.afterRestore(origin.at) : wait.decideAgentLoss(realm, origin.at);
    return [...others.filter((event) => !isRosterEvent(event)), ...own];
  }

  #reportersFor(realm: string, host: string, maxScriptsLength: number): string {
    const { site } = this.#options.wait;
    const key = `${site.roster.version} ${site.agents.servingRevision} ${Math.floor(site.pool.time / HOUR_MS)}`;
    if (key !== this.#cache.key) this.#cache = { key, byRealm: new Map(), byHost: new Map() };

    const { byRealm, byHost } = this.#cache;
    return byHost.getOrInsertComputed(`${realm} ${host} ${maxScriptsLength}`, () => {
      const { scripts, agents } = byRealm.getOrInsertComputed(realm, () => this.#toAwait(realm));
      const lists = [
        encodeReporters(scripts, host, maxScriptsLength),
        encodeReporters(agents, host, MAX_NAMES_LENGTH.agents),
      ];
      return lists.filter((list) => list !== '').join();
    });
  }

  /** Returns the reporters that a loss must await, as far as a realm may know them. */
  #toAwait(realm: string): Candidates {
    const { site } = this.#options.wait;
    this.#inferred ??= finish(surveyAllocations(site)).inferred;

    // An agent may have joined since the survey, and then answers for the allocations of its host.
    const inferred = this.#inferred.filter(
      (each) =>
        holdsAddresses(site.pool, each) &&
        isUnknownReporter(site, each) &&
        (each.program === 'cni' || !site.agents.all.has(each.name)),
    );
    const known = site.roster.reporters.filter((each) => isToAwait(site, each));
    const all = [...inferred, ...known, ...livingAgents(site)].filter(
      (each) => realm === SITE_REALM || each.realm === realm,
    );

    const { scripts = [], agents = [] } = Object.groupBy(all, ({ program }) =>
      program === 'agent' ? 'agents' : 'scripts',
    );
    // An agent is both awaited and living while it registers its VMs.
    return { scripts, agents: [...new Map(agents.map((each) => [each.name, each])).values()] };
  }
}

/** A note is only as trustworthy as its sender, so a limited token names reporters of its own realm and networks only. */
function notedIn(scope: Scope, note: HostNote) {
  const realm = realmOf(scope);
  if (realm === SITE_REALM) return reportersOfNote(note);

  const networks = scope.networks && [...scope.networks];
  // An agent belongs to a tenant or to the site, never to a token.
  return reportersOfNote(note)
    .filter((each) => each.realm === realm && !(each.program === 'agent' && isTokenRealm(realm)))
    .map((each) => ({ ...each, networks }));
}

function byNewest(a: HostNote, b: HostNote): number {
  return (
    b.siteGeneration - a.siteGeneration ||
    b.realmGeneration - a.realmGeneration ||
    b.number - a.number ||
    b.position - a.position
  );
}
