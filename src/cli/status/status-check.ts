// `ippool status --check`, which is silent unless a person must act, so that cron can mail its output.
import { type Attention, ATTENTION_SEVERITIES } from '../../client/attention.ts';
import { remedyText } from '../../base/remedy.ts';
import { ApiError, type Client, type Host, Unreachable } from '../../client/client.ts';
import { sleep, within } from '../../base/timing/retry.ts';
import { withoutScriptVariables } from '../../config/environment.ts';
import type { Context } from '../command.ts';
import { localAgent } from '../connect/agent-target.ts';
import { targetOf } from '../connect/target.ts';
import { type CheckList, findFaults, MACHINE_CODES } from '../doctor/check.ts';
import { checksOf } from '../doctor/examine.ts';
import { checkTokens } from '../doctor/tokens.ts';
import { EXIT_TRY_AGAIN } from '../exit.ts';
import { wrap } from '../help/wrap.ts';
import { printable } from '../output/printable.ts';
import { flagError } from '../parse/input.ts';
import type { Alarm } from './alarm.ts';
import { isBooting } from './boot.ts';
import { hostsWordsOf, offlineCauses, readHostAlarms } from './own-host.ts';
import { alarmsOf, readSite } from './site-state.ts';

interface CheckResult {
  readonly alarms: readonly Alarm[];
  /** Why the service could not be asked. */
  readonly error?: unknown;
}

/** A row names at most this many hosts. */
const MAX_NAMED = 10;
/** The pause between two checks while the machine boots; milliseconds. */
const AGAIN_MS = 3000;
/** How long the service may take to answer its health check; milliseconds. Other requests may take minutes at a large site. */
const HEALTH_MS = 15_000;

/** @throws Unreachable; ApiError if the token may not read the list. The problems of this machine are printed first. */
export async function checkStatus(context: Context): Promise<number> {
  const named = context.input.list('ignore') ?? [];
  const kinds = [...Object.keys(ATTENTION_SEVERITIES), ...MACHINE_CODES];
  const unknown = named.find((kind) => !kinds.includes(kind));
  if (unknown !== undefined) throw flagError('ignore', `has no code ${unknown}; the codes are ${kinds.join(', ')}`);
  // A full pool is a part of a network that is full.
  const ignored = named.includes('networks_full') ? [...named, 'pools_full'] : named;
  let result = await checkOnce(context, ignored);
  while (('error' in result || result.alarms.length > 0) && (await isBooting(context.env))) {
    await sleep(AGAIN_MS);
    result = await checkOnce(context, ignored);
  }
  const { alarms } = result;
  await print(context, alarms);
  if ('error' in result) throw result.error;
  if (alarms.some(({ kind }) => kind === 'not_ready')) return EXIT_TRY_AGAIN;
  return alarms.length === 0 ? 0 : 1;
}

async function checkOnce(context: Context, ignored: readonly string[]): Promise<CheckResult> {
  const service = await context.client();
  const { server } = service;
  const refuseSilence = watchForSilence(service);

  const local = await doctorsAlarms(() => checksOf({}, withoutScriptVariables(context.env), server), ignored);

  try {
    await refuseSilence();
    const others = await askService(context, ignored, local);
    return { alarms: others[0]?.kind === 'not_ready' ? [...others, ...local] : [...local, ...others] };
  } catch (error) {
    const refused = await agentTokenAlarm(context, error);
    return refused ? { alarms: [...local, refused] } : { alarms: local, error };
  }
}

async function doctorsAlarms(list: () => Promise<CheckList>, ignored: readonly string[]): Promise<Alarm[]> {
  return (await findFaults(list, ignored)).map(({ code, level, about, what, remedy, command }) => ({
    kind: code,
    severity: level === 'problem' ? 'error' : 'warning',
    problem: `${about}: ${what}`,
    remedy,
    command,
  }));
}

/**
 * Sends a health check, whose time limit runs while this machine is being checked.
 *
 * @returns a function that throws Unreachable if the service neither answers nor refuses the connection, as when its packets are dropped
 */
function watchForSilence(service: Client): () => Promise<unknown> {
  const end = Date.now() + HEALTH_MS;
  const outcome = Promise.allSettled([service.health()]);
  const giveUp = () => {
    throw new Unreachable(service.server, `no answer within ${HEALTH_MS / 1000} s`);
  };
  return () => within(Math.max(0, end - Date.now()), () => outcome, giveUp);
}

/** Returns an alarm if the service has refused the token of this host's agent. The usual advice, a login, would only hide that. */
async function agentTokenAlarm({ input, env, client }: Context, error: unknown): Promise<Alarm | undefined> {
  const isInvalid = error instanceof ApiError && error.code === 'unauthorized' && error.details.reason === 'invalid';
  const agent = isInvalid && targetOf(input.flags, env).token === undefined ? localAgent() : undefined;
  if (!agent) return undefined;
  const { what, remedy } = (await import('../doctor/chain.ts')).refusedTokenProblem(agent, (await client()).server);
  return { kind: 'agent', severity: 'error', problem: `Agent: ${what}`, remedy };
}

/** Returns the alarms of the site or, with the token of this host's agent, those of this host. */
async function askService(
  { input, env, client }: Context,
  ignored: readonly string[],
  local: readonly Alarm[],
): Promise<Alarm[]> {
  const service = await client();
  const reading = await readSite(service, env, targetOf(input.flags, env).db === undefined);
  const { health, refusal } = reading;
  if (health.status !== 'healthy') {
    const problem = `ippool is not ready: ${health.reason ?? health.status}`;
    return [{ kind: 'not_ready', severity: 'error', problem, command: 'ippool doctor' }];
  }

  const agent = localAgent();
  // An error of this machine is the cause of what the service says about this host.
  const hasError = (code: string) => local.some(({ kind, severity }) => kind === code && severity === 'error');
  const explained = hasError('hosts_not_in_step') ? agent?.host : undefined;
  const whyOffline = async () => (agent && !hasError('agent') ? offlineCauses(agent) : []);

  if (refusal) {
    const own = refusal.code === 'forbidden' && agent ? await readHostAlarms(service, agent.host) : undefined;
    if (!own) throw refusal;
    const hidden = [
      ...ignored,
      ...(hasError('agent') ? ['hosts_offline'] : []),
      ...(explained === undefined ? [] : ['hosts_not_in_step']),
    ];
    const alarms = own.filter(({ kind }) => !hidden.includes(kind));
    return hostsFirst([...(alarms.some(({ kind }) => kind === 'hosts_offline') ? await whyOffline() : []), ...alarms]);
  }

  const { site } = reading;
  const rows = alarmsOf(reading, ignored);
  const isOffline = rows.some(
    ({ kind, subjects }) => kind === 'hosts_offline' && subjects?.includes(agent?.host ?? ''),
  );
  const others = site?.hosts.filter(({ name }) => name !== explained) ?? [];
  const ofSite = [...(isOffline ? await whyOffline() : []), ...rows.flatMap((row) => alarmsFor(row, others))];
  const checks: CheckList = { tokens: { code: 'token_expiry', run: () => checkTokens(service, Date.now()) } };
  return [...(await doctorsAlarms(() => Promise.resolve(checks), ignored)), ...hostsFirst(ofSite)];
}

/** Names the hosts that a row counts. Those that are not in step say why. */
function alarmsFor(row: Attention, hosts: readonly Host[]): Alarm[] {
  const { kind, severity, problem, remedy, command, count, subjects = [] } = row;
  const alarm = { kind, severity, problem, remedy, command };
  if (!kind.startsWith('hosts_') || count !== subjects.length || count > MAX_NAMED) return [alarm];
  if (kind !== 'hosts_not_in_step') return [{ ...alarm, problem: `${problem} (${subjects.join(', ')})` }];
  return hosts.filter(({ name }) => subjects.includes(name)).flatMap(hostsWordsOf);
}

/** Puts the faults of whole machines before those of their VMs. */
function hostsFirst(alarms: readonly Alarm[]): Alarm[] {
  const isOfHost = ({ kind }: Alarm) => kind.startsWith('hosts_') || kind === 'replaced_service';
  return [...alarms.filter(isOfHost), ...alarms.filter((alarm) => !isOfHost(alarm))];
}

async function print({ out }: Context, alarms: readonly Alarm[]): Promise<void> {
  if (out.isJson) {
    if (alarms.length > 0) await out.json(alarms);
    return;
  }

  for (const { kind, severity, problem, ...advice } of alarms) {
    await out.line(
      `${wrap(printable(`${severity} ${kind}: ${problem}`), 2, out.columns)}\n  → ${printable(remedyText(advice) ?? 'ippool doctor')}`,
    );
  }
}
