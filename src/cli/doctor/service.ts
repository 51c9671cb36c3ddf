import { explainLostQuorum, type LostQuorum } from '../../base/lost-quorum.ts';
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { plural } from '../../base/plural.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { DAY_MS } from '../../base/time-units.ts';
import { isOurHealth } from '../connect/identify.ts';
import { connectionProblem } from './connection.ts';
import { AGENT_TO_SERVICE, type Diagnosis, ok, problem, unknown, warning } from './diagnosis.ts';
import { processUsing } from './folder.ts';
import { checkReplaced, steppedDownProblem } from './succession.ts';
import { checkExpiries, checkTokens } from './tokens.ts';

/** The installation to check: the running service and its tokens, or, if it is stopped, the data folder that it would start from. */
export interface Installation {
  readonly client: Client;
  /** The data folder. Undefined if the data is in a database or in memory, or if the folder does not exist. */
  readonly dir: string | undefined;
  /** Whether something has presented a certificate at the client's address. */
  readonly hasHandshake: boolean;
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Adds the names of the nodes, which the health report omits. */
  readonly withNames: (lost: LostQuorum) => Promise<LostQuorum>;
}

export const QUORUM = 'Quorum';

export async function checkService({ client, dir, hasHandshake, now, withNames }: Installation): Promise<Diagnosis[]> {
  const about = 'Service';
  const holder = dir === undefined ? undefined : await processUsing(dir);
  const user = holder === 0 ? 'another process' : `process ${holder ?? ''}`;
  const used = holder === undefined ? '' : `, although ${user} uses ${dir ?? ''}`;

  try {
    const health = await client.health();
    if (!isOurHealth(health)) return [otherServerProblem(client, 200)];
    if (health.lost_quorum) return [quorumProblem(await withNames(health.lost_quorum))];

    const { status, reason = '', version } = health;
    const text = `${client.server}, version ${version}`;
    const service =
      status === 'healthy'
        ? ok(about, text)
        : problem(about, [text, status, reason].filter(Boolean).join(': '), 'see its log');
    return [service, ...checkReplaced(health), ...(await checkTokens(client, now))];
  } catch (error) {
    if (error instanceof ApiError && error.code === 'unknown') return [otherServerProblem(client, error.status)];
    if (error instanceof ApiError && error.code === 'service_replaced') {
      return [steppedDownProblem(client.server, String(error.details.successor))];
    }
    if (error instanceof ApiError) return [problem(about, `${client.server}: ${error.message}`, 'see its log')];

    if (hasHandshake) {
      return [
        connectionProblem(about, error as Error, 'pass its CA certificate with --cacert, or renew its certificate'),
      ];
    }
    const text = `nothing responds at ${client.server}${used}`;
    if (holder !== undefined) return [warning(about, text, 'pass its address with --server, or see its log')];
    return [unknown(about, text), ...(dir === undefined ? [] : await checkData(dir, now))];
  }
}

/** Leaves out that no node serves the agent, if a lost quorum explains that. */
export function withoutEffectsOfLostQuorum(findings: Diagnosis[]): Diagnosis[] {
  const ofAgent = findings.filter(({ about }) => about === AGENT_TO_SERVICE);
  const isExplained =
    findings.some(({ about }) => about === QUORUM) && ofAgent.every(({ level }) => level === 'problem');
  return isExplained ? findings.filter((each) => !ofAgent.includes(each)) : findings;
}

function quorumProblem(lost: LostQuorum): Diagnosis {
  const { problem: what, advice } = explainLostQuorum(lost);
  return problem(QUORUM, what, advice);
}

function otherServerProblem({ server }: Client, status: number): Diagnosis {
  const what = `another web server answers at ${server}, with the status ${status}`;
  return problem('Service', what, "give ippool another port, or pass ippool's address with --server");
}

/** Checks that the data folder can be loaded, by reading it as a starting server would. */
async function checkData(dir: string, now: number): Promise<Diagnosis[]> {
  const { offline } = await import('../../server/wiring/offline.ts');
  try {
    const { allocations, newest, expiring: tokens } = await offline.look(dir);
    const data = ok('Data', `${plural(allocations, 'allocation')}; a start can read them`);
    const remedy = `set the clock, or see: ippool journal set-time --dry-run ${shellWord(dir)}`;
    const ahead = warning(
      'Clock',
      `the newest change is from ${new Date(newest).toISOString()}, in the future`,
      remedy,
    );
    return [data, ...(newest > now + DAY_MS / 24 ? [ahead] : []), ...checkExpiries(tokens, now)];
  } catch (error) {
    return [problem('Data', (error as Error).message, `ippool journal verify ${shellWord(dir)}`)];
  }
}
