import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../support/until.ts';
import { Random } from '../random.ts';
import { Caller } from './caller.ts';
import { check, type Violation, type Wrong } from './checker.ts';
import type { Cluster } from './cluster.ts';
import type { Fault } from './faults/fault.ts';
import { checkGrants } from './grant-checker.ts';
import { GrantLoad } from './grant-load.ts';
import { GrantRecorder } from './grants.ts';
import { Load } from './load.ts';
import type { Node } from './node.ts';
import { Recorder } from './record.ts';
import { type Phase, type Row, rowOf } from './rounds.ts';
import { CAPACITY, type Flaw, programOf } from './service.ts';
import type { Suite } from './suites.ts';
import { tick } from './tick.ts';
import { checkTimes } from './time-checker.ts';

/** After a fault, every node must accept changes again within this time. */
const RECOVERY_MS = 60_000;
const BETWEEN_MS = 500;
const CLIENTS = { clients: 16, owners: 6, shared: 6 };
/** Additional clients for leases, ranges, and lists. */
const GRANT_CLIENTS = 4;
/** The least number of requests before the first fault. */
const CALM_REQUESTS = 300;
const WRONG: readonly Wrong[] = [
  'duplicate',
  'lost',
  'two addresses',
  'undead',
  'not exhausted',
  'half',
  'early',
  'wrong time',
];

export interface RunOptions extends Pick<Suite, 'start'> {
  readonly faults: readonly Fault[];
  readonly flaw: Flaw | undefined;
  /** How long clients run before the first fault. */
  readonly calm: number;
  readonly seed: number;
  readonly print: (text: string) => void;
}

export interface Verdict {
  readonly rows: readonly Row[];
  /** The faults that failed, and the first violations. Empty if the cluster has passed. */
  readonly problems: readonly string[];
}

/** Runs clients on a cluster under one fault after another, and checks the responses. */
export async function run({ start, faults, flaw, calm, seed, print }: RunOptions): Promise<Verdict> {
  const random = new Random(seed);
  const recorder = new Recorder();
  const cluster = await start(programOf(flaw));
  const grantRecorder = new GrantRecorder();
  const grants = new GrantLoad(cluster.nodes, grantRecorder, new Random(seed + 1));
  await grants.prepare();
  const others = Array.from({ length: GRANT_CLIENTS }, () => grants.wish.bind(grants));
  const load = new Load(cluster.nodes, recorder, random, { ...CLIENTS, others });
  const caller = new Caller(recorder, 10_000);
  const phases: Phase[] = [];
  const failures: string[] = [];
  const pass = async (fault: Fault) => {
    const { name, isQuiet } = fault;
    const from = tick();
    let seen = 'FAILED';
    try {
      const site = { cluster, load, caller };
      seen = await (isQuiet ? load.pausedFor(() => fault.strike(site)) : fault.strike(site));
    } catch (error) {
      failures.push(`${name}: ${String(error)}`);
    }
    phases.push({ kind: name, from, to: tick(), isQuiet: isQuiet === true });
    print(`${name}: ${seen}, ${Math.round((tick() - from) / 1000)} s\n`);
  };
  try {
    await pass({ name: 'none', strike: () => runCalmly(load, calm).then(() => `seed ${seed}`) });
    for (const fault of faults) {
      if (failures.length > 0) break;
      await pass({
        ...fault,
        strike: async (site) => {
          const seen = await fault.strike(site);
          await recovered(cluster, caller);
          await sleep(BETWEEN_MS);
          return seen;
        },
      });
    }
    await load.stop();
    if (failures.length === 0) {
      await pass({ name: 'lists in the end', isQuiet: true, strike: () => listed(cluster, caller, grants) });
    }
  } finally {
    for (const { name, output } of failures.length > 0 ? cluster.nodes : []) print(`${name}:\n${lastOf(output)}\n`);
    caller.close();
    grants.close();
    await cluster.stop();
  }
  const { operations, listings } = recorder;
  const { acts, stories } = grantRecorder;
  const violations = [
    ...check(operations, listings, CAPACITY),
    ...checkGrants(acts, stories),
    ...checkTimes(acts, stories),
  ];
  print(`${asTold(grantRecorder)}\n${countsOf(violations)}\n`);
  const attempts = [...operations, ...acts];
  return {
    rows: phases.map((phase) => rowOf(phase, attempts, violations)),
    problems: [...failures, ...violations.slice(0, 10).map(({ wrong, what }) => `${wrong}: ${what}`)],
  };
}

function countsOf(violations: readonly Violation[]): string {
  const countOf = (kind: Wrong) => violations.filter(({ wrong }) => wrong === kind).length;
  return WRONG.map((kind) => `${kind}: ${countOf(kind)}`).join(', ');
}

/** Time and message of the last lines of a log. */
function lastOf(log: string): string {
  const lines = log.split('\n').slice(-21);
  return lines.map((line) => /"time":"([^"]+)".*("msg":.*)\}$/.exec(line)?.slice(1).join(' ') ?? line).join('\n');
}

/** How much the leases, ranges, and lists covered. */
function asTold({ acts, stories }: GrantRecorder): string {
  const unknown = acts.filter(({ outcome }) => outcome === 'unknown').length;
  const tenures = stories.at(-1)?.tenures ?? [];
  const expired = tenures.filter(({ hasExpired }) => hasExpired).length;
  const ranges = tenures.filter(({ grant }) => grant.last > grant.first).length;
  const whole = new Set(acts.filter(({ isWhole }) => isWhole).map(({ request }) => request)).size;
  return (
    `${acts.length} acts on leases, ranges and lists, ${unknown} of them uncertain, ${whole} requests for all or nothing: ` +
    `${tenures.length} grants, ${ranges} ranges among them, ${expired} expired`
  );
}

/** Records what every node knows. One that starts must find in the database what the others were delivered one by one. */
async function listed({ nodes }: Cluster, caller: Caller, grants: GrantLoad): Promise<string> {
  const list = async (node: Node) => {
    await caller.list(node);
    await grants.tell(node);
  };
  await grants.settled();
  for (const node of nodes) await list(node);
  const anew = nodes[2]!;
  await anew.kill('SIGKILL');
  await anew.startWithRetry();
  await list(anew);
  return `of ${nodes.length} nodes, and of one that started anew`;
}

/** Lets the clients run for some time, and on a busy machine for longer, so that their requests have a chance to collide. */
async function runCalmly(load: Load, ms: number): Promise<void> {
  await sleep(ms);
  const count = () => [...load.tally.values()].reduce((sum, each) => sum + each, 0);
  await until(`the clients have sent ${CALM_REQUESTS} requests`, () => count() >= CALM_REQUESTS);
}

/** Resolves when every node accepts changes. @throws Error when one does not within the timeout */
async function recovered({ nodes }: Cluster, caller: Caller): Promise<void> {
  const end = Date.now() + RECOVERY_MS;
  for (const node of nodes) {
    const acceptsChanges = async () =>
      (await caller.allocate(node, 'probe')).outcome === 'done' &&
      (await caller.release(node, 'probe')).outcome === 'done';
    await until(`${node.name} accepts changes`, acceptsChanges, { everyMs: 100, limitMs: end - Date.now() });
  }
}
