// Decides whom to await after a loss.
import { finish } from '../../base/collections/steps.ts';
import {
  type HostReporter,
  type ReporterFacts,
  reporterKeyOf,
  type ReporterSet,
  type RosterEvent,
  type RosterOrigin,
  SITE_REALM,
} from './events.ts';
import type { NotedReporter } from './note.ts';
import { isToAwait, type RosterSite, surveyAllocations } from './survey.ts';

/** For a decision that only asks whether there is anything to commit. */
export const NO_ORIGIN: RosterOrigin = { at: 0, actor: '', request_id: '' };

export interface NoticedLoss {
  /** The part of the site that must wait. */
  readonly realm: string;
  /** The generation that the data must have had, if that is known. */
  readonly generation?: number;
  /** The reporters that the lost data knew, as far as they are known. */
  readonly noted?: readonly ReporterFacts[];
  /** Whether a reporter has already sent all of its addresses to the present data. */
  readonly hasReported?: (reporter: NotedReporter) => boolean;
}

/** Returns the events that begin a wait. */
export function decideLoss(site: RosterSite, loss: NoticedLoss, origin: RosterOrigin): RosterEvent[] {
  const { roster } = site;
  const { realm, generation = 0, noted = [], hasReported = () => false } = loss;
  const { inferred, unoffered } = finish(surveyAllocations(site, realm));
  const isInRealm = (reporter: NotedReporter) => realm === SITE_REALM || reporter.realm === realm;

  // A later entry replaces an earlier one, so what the data knows about a reporter comes last.
  const known = roster.reporters.filter((each) => isToAwait(site, each) || hasReported(each));
  const reporters = new Map<string, ReporterFacts>();
  for (const each of [...withStored(site, noted), ...inferred, ...known].filter(isInRealm)) {
    reporters.set(reporterKeyOf(each), each);
  }

  return [
    {
      type: 'loss_noticed',
      realm,
      generation: Math.max(generation, roster.generationOf(realm)) + 1,
      networks: realm === SITE_REALM ? unoffered : [],
      ...origin,
    },
    ...[...reporters.values()].map((each) => reporterEvent(each, hasReported(each) ? 'heard' : 'awaited', origin)),
  ];
}

/** Returns the events that add the reporters of a note to the wait for a loss that is already recorded. */
export function decideMoreAwaited(
  site: RosterSite,
  noted: readonly ReporterFacts[],
  origin: RosterOrigin,
): ReporterSet[] {
  const { roster } = site;
  // An agent's name is unique on the site, whereas its realm follows its networks, and may have changed since the note.
  const isHeardAgent = ({ name, program, realm }: NotedReporter) =>
    program === 'agent' &&
    roster
      .allOfHost(name)
      .some((each) => each.program === program && each.status === 'heard' && each.at > (roster.lostAt(realm) ?? 0));

  return withStored(site, noted)
    .filter((each) => (roster.find(each)?.status ?? 'idle') === 'idle' && !isHeardAgent(each))
    .map((each) => reporterEvent(each, 'awaited', origin));
}

export function reporterEvent(
  reporter: ReporterFacts,
  status: HostReporter['status'],
  origin: RosterOrigin,
): ReporterSet {
  return { ...reporter, type: 'reporter_set', status, ...origin };
}

/** Leaves out the retired hosts and the agents that have their own state, and completes the others with what the data knows. */
function withStored({ roster, agents }: RosterSite, noted: readonly ReporterFacts[]): ReporterFacts[] {
  return noted
    .filter((each) => !roster.isRetired(each.name) && roster.hasRoomFor(each))
    .filter(({ name, program }) => program !== 'agent' || !agents.all.has(name))
    .map((each) => roster.find(each) ?? { ...each, is_inferred: true });
}
