// Plans `ippool setup server`. The steps create the tokens before the service listens for other hosts, so it is never open to everyone.
import { X509Certificate } from 'node:crypto';
import { serviceUrlOf } from '../../../base/net/listen-host.ts';
import { serversOf } from '../../../features/hypervisors/agent/settings.ts';
import { parseTlsNames, TLS_NAMES_RULE } from '../../../config/auto-tls.ts';
import type { Config } from '../../../config/config.ts';
import { isLoopback } from '../../../config/setting-parsers.ts';
import { commandLine } from '../../advice/command-line.ts';
import type { Context } from '../../command.ts';
import { readText } from '../../input/file.ts';
import { flagError, type Input } from '../../parse/input.ts';
import { readTextIfExists, removeSteps, writeSetupFile } from '../files.ts';
import { isOurService, planServiceLaunch, refuseEmptyRestart, SERVICE_ENV_FILE } from '../local-service.ts';
import type { Programs } from '../programs.ts';
import { readRecord, recordSteps } from '../record.ts';
import { joinPlans, planOf, setupRefusal, type SetupStep, type StepPlan } from '../steps.ts';
import { Admin } from './admin.ts';
import { backupSteps, backupTokenSteps, backupUnits } from './backups.ts';
import {
  answersAt,
  covers,
  type ServiceEndpoint,
  serviceEndpointOf,
  certificateNames,
  LOOPBACK,
  PUBLIC_CA_PATH,
} from './endpoint.ts';
import { agentOfLocalService, agentTokenSteps, isConnected, planReconnection, readAgent } from './local-agent.ts';
import { isLoggedIn, loginStep } from './root-login.ts';
import { ServiceSettings } from './settings.ts';
import { refuseTrial } from './trial.ts';
import type { Variables } from './variables.ts';

/** The service as it should be after the setup. */
export interface Goal {
  readonly settings: ServiceSettings;
  /** The additional names of the service, from `--name` or from an earlier setup. */
  readonly names: readonly string[];
  readonly variables: Variables;
  readonly config: Config;
  readonly endpoint: ServiceEndpoint;
  /** Whether clients need a CA file, as opposed to trusting a public CA. */
  readonly hasCa: boolean;
}

/** Checks the flags and the user's settings. @throws PoolError */
export async function goalOf(input: Input, programs: Programs): Promise<Goal> {
  const given = input.list('name')?.join(',');
  const names = given === undefined ? (readRecord().server?.names ?? []) : parseTlsNames(given);
  if (!names) throw flagError('name', `${JSON.stringify(given)} ${TLS_NAMES_RULE}`);
  const settings = new ServiceSettings(programs);
  const pem = settings.users.tls?.current.cert;
  const own = pem && new X509Certificate(pem);
  const uncovered = own && names.find((name) => !covers(own, name));
  if (uncovered !== undefined) {
    throw flagError(
      'name',
      `${uncovered} is not in the certificate of IPPOOL_TLS_CERT: pass one of its names, or none`,
    );
  }
  const cacert = input.text('cacert');
  if (cacert !== undefined && !own) {
    throw flagError(
      'cacert',
      `is only for your own certificate: first set IPPOOL_TLS_CERT and IPPOOL_TLS_KEY in ${SERVICE_ENV_FILE}`,
    );
  }

  const variables = {
    ...settings.tlsVariables([...names, ...(own ? certificateNames(own) : [])]),
    ...settings.openVariables(),
  };
  const config = { ...settings.configWith(variables), port: input.whole('port', 1024, 65_535) ?? settings.users.port };
  const endpoint = await serviceEndpointOf(config, cacert && readText(cacert, '--cacert'));
  return { settings, names, variables, config, endpoint, hasCa: !own || endpoint.ca() !== undefined };
}

/** The URL of the service for other machines. */
export function publicUrlOf({ names, config: { autoTls, port }, endpoint }: Goal): string {
  const name = names[0] ?? autoTls?.names[0] ?? autoTls?.machineNames[0];
  return name === undefined ? endpoint.url : serviceUrlOf('https', name, port);
}

/** Starts a stopped service, but only on loopback, because it may have no token. */
export async function planStart(
  { settings, names, config }: Goal,
  input: Input,
  programs: Programs,
): Promise<StepPlan> {
  const { port } = config;
  const { unit, users } = settings;
  if (await unit.isActive()) {
    if (port === users.port) return planOf(await unit.startSteps(false));
    throw flagError('port', `differs from the port ${users.port} of the running ${unit.name}. Stop that first`);
  }

  const { server } = readRecord();
  const agent = readAgent();
  if (agent && !server && !(await agentOfLocalService(users.port))) {
    throw setupRefusal(
      `This host uses the service at ${serversOf(agent).join(' and ')}, and a second service would give out the same addresses. Run this command on that machine. If it has failed for good, recover the service with ippool setup server --restore FOLDER; see docs/guides/host-failure.md`,
    );
  }
  if (!input.on('start-empty')) await refuseEmptyRestart(unit);
  await refuseTrial(config, input, programs);

  const variables = { ...(server && settings.tlsVariables(names)), ...settings.loopbackVariables() };
  return joinPlans(
    planOf(settings.writeSteps(variables, `Listen only on ${LOOPBACK} until the tokens are checked`)),
    await planServiceLaunch(port, programs, settings.environmentWith(variables)),
  );
}

/** Plans everything after {@link planStart}. @throws PoolError, ApiError, Unreachable */
export async function planServer(goal: Goal, { input, env, out }: Context, programs: Programs): Promise<StepPlan> {
  const { names, variables, config, endpoint, hasCa } = goal;
  // Read the settings again, because the steps of `planStart` may have changed the port.
  const settings = new ServiceSettings(programs);
  const isRunning = !input.on('dry-run') || (await settings.unit.isActive());
  const admin = isRunning ? await Admin.connect(settings, env) : Admin.ofStoppedService(settings);
  const agent = (await agentOfLocalService(goal.settings.users.port)) ?? (await agentOfLocalService(config.port));
  const isServed = isRunning && (await answersAt(endpoint));
  // Shortly after an undo, other hosts still count as online. Opening the service again does not lock them out, because they reconnect with
  // their existing CA and tokens.
  const isReopening = isLoopback(settings.host) && endpoint.ca() !== undefined;
  const keepsHosts = (isServed || isReopening) && admin.tokens.length > 0;
  if (isRunning && !keepsHosts && !input.on('force')) {
    await admin.requireNoOtherHosts(
      agent?.host,
      'Pass --force, and then let each one join again with: ippool host add NAME',
    );
  }

  const former = readRecord();
  for (const text of droppedNameWarnings(goal, former.server?.names ?? [])) out.warn(text);

  const agentToken = agent ? await agentTokenSteps(agent, admin, former, programs) : [];
  const has_timer = former.server?.has_timer === true || !(await backupUnits(programs).timer.isEnabled());
  const record = {
    ...former,
    has_token: former.has_token || agentToken.length > 0,
    has_service: isOurService(programs),
    server: { url: endpoint.url, names, has_timer },
  };
  const isCurrent = isServed && settings.has(variables);
  const backup = { IPPOOL_SERVER: endpoint.url, ...(hasCa && { IPPOOL_CACERT: PUBLIC_CA_PATH }) };
  return joinPlans(
    planOf([...recordSteps(record), ...admin.firstTokenSteps(), ...agentToken, ...(await backupTokenSteps(admin))]),
    isCurrent
      ? planOf([])
      : await settings.planRestart(variables, `Accept other hosts with TLS on port ${config.port}`),
    agent && (agentToken.length > 0 || !isConnected(agent, endpoint))
      ? await planReconnection(endpoint, programs)
      : planOf([]),
    planOf(hasCa ? publicCaSteps(endpoint) : removeSteps(PUBLIC_CA_PATH)),
    planOf(isLoggedIn(endpoint, admin.secret, env) ? [] : [loginStep(endpoint, admin.secret, env)]),
    planOf(await backupSteps(backup, admin, programs)),
  );
}

/** Warns if a new `--name` takes earlier names out of the automatic certificate. `--name none` asks for that. */
function droppedNameWarnings({ names, config: { autoTls } }: Goal, former: readonly string[]): string[] {
  if (!autoTls || names.length === 0) return [];
  const dropped = former.filter((name) => !autoTls.names.includes(name) && !autoTls.machineNames.includes(name));
  if (dropped.length === 0) return [];

  const both = commandLine('setup server', { operands: ['--name', [...names, ...dropped].join(',')], flags: {} });
  return [
    `--name replaces the list, so hosts that use ${dropped.join(' or ')} can no longer connect. To keep all names, run: ${both}`,
  ];
}

function publicCaSteps({ ca }: ServiceEndpoint): SetupStep[] {
  if (ca() !== undefined && ca() === readTextIfExists(PUBLIC_CA_PATH)) return [];
  const run = () => {
    const text = ca();
    if (text === undefined) throw new Error('The service has not created its CA; see journalctl -u ippool');
    writeSetupFile(PUBLIC_CA_PATH, text);
  };
  return [{ text: `Copy the CA's certificate to ${PUBLIC_CA_PATH}`, run }];
}
