import { allReducers } from '../../../../src/server/wiring/reducers.ts';
import type { DomainEvent, Reducers } from '../../../../src/core/store/reducers.ts';
import { unitOf } from '../../../../src/features/cluster/log/record.ts';
import { isAdmissible, SegmentChanges } from '../../../../src/features/cluster/log/rule.ts';
import type { Failure } from '../failure.ts';
import type { Json, Node } from '../node.ts';

/** The state of a node at one moment, and every event that the store had by then. */
export interface Stored {
  /** The state in the memory of the node, as the events of a snapshot. */
  readonly state: readonly Json[];
  readonly log: readonly Json[];
  /** The same events, by commit. */
  readonly commits: readonly (readonly Json[])[];
}

/** Takes a backup, which is consistent although leases keep expiring and background jobs keep running. */
export async function readStored(node: Node): Promise<Stored> {
  const { status, body } = await node.send({ method: 'GET', url: '/api/v1/backup' });
  if (status !== 200) throw new Error(`The backup failed: ${JSON.stringify(body)}`);
  const lines: Json[] = (body as string)
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  if (!lines.at(-1).end) throw new Error(`The backup is incomplete: ${lines.at(-1).failed}`);
  const commits = lines.flatMap(({ history = [] }) => history).map(([, events]) => events);
  return { state: lines.flatMap(({ state = [] }) => state), log: commits.flat(), commits };
}

/**
 * Every event of the log passes the rules of replay, and the log leads to the state of the node. A start that succeeds does not
 * prove this, because it reads only the log after the last snapshot.
 *
 * @param whose names the node in a failure
 */
export function checkReplay({ state, log }: Stored, whose: string): Failure[] {
  const replayed = allReducers();
  const live = allReducers();
  const refusal = admitAll(replayed, log, 'log') ?? admitAll(live, state, `snapshot of ${whose}`);
  if (refusal) return [refusal];
  const now = Date.now();
  const expected = linesOf(replayed, now);
  const found = linesOf(live, now);
  const differences = [
    ...[...expected].filter((line) => !found.has(line)).map((line) => `lacks ${line}`),
    ...[...found].filter((line) => !expected.has(line)).map((line) => `has ${line}`),
  ];
  if (differences.length === 0) return [];
  return [{ kind: 'state differs', problem: `unlike its log, ${whose} ${differences.slice(0, 4).join(', and ')}` }];
}

/**
 * The claims of every commit hold in the state before it. A cluster would refuse any other commit each time that it was decided again,
 * which looks like a busy cluster and therefore fails no other check.
 */
export function checkClaims({ commits }: Stored): Failure[] {
  const reducers = allReducers();
  for (const events of commits) {
    if (!isAdmissible(unitOf(events, reducers, 0), reducers, new SegmentChanges(0))) {
      const problem = `a cluster would refuse the commit of ${events.map(({ type }) => type).join(', ')}`;
      const { request_id, ip, at } = events[0];
      return [{ kind: 'always conflicts', problem, requests: [request_id], ip, at }];
    }
    if (admitAll(reducers, events, 'log')) break; // checkReplay reports it
  }
  return [];
}

/** A log that was read later, or by another node, begins with the same events. */
export function checkContinues(earlier: Stored, later: Stored, whose: string): Failure[] {
  const gone = earlier.log.find((event, index) => JSON.stringify(event) !== JSON.stringify(later.log[index]));
  if (!gone) return [];
  return [{ kind: 'lost', problem: `the log of ${whose} lacks ${JSON.stringify(gone)}`, requests: [gone.request_id] }];
}

function admitAll(reducers: Reducers, events: readonly Json[], source: string): Failure | undefined {
  for (const event of events) {
    const violation = reducers.admit(event as DomainEvent);
    if (violation === undefined) continue;
    const problem = `${event.type} in the ${source} is refused: ${violation}`;
    return { kind: 'unreadable log', problem, requests: [event.request_id], ip: event.ip, at: event.at };
  }
  return undefined;
}

/** A snapshot leaves out cool-downs that have ended, so they are compared through the export, which knows the time. */
function linesOf(reducers: Reducers, now: number): Set<string> {
  const events = [...reducers.snapshot().events].map((event) => {
    const portable = reducers.afterMove(event);
    return portable && reducers.afterReplay(portable);
  });
  const sections = reducers.export({ now, includes: () => true });
  const records = sections.flatMap(([, items]) => [...items]);
  return new Set([...events, ...records].filter(Boolean).map((each) => JSON.stringify(each)));
}
