// Keeps the agent of this machine connected while its service changes.
import { existsSync, rmSync } from 'node:fs';
import {
  type AgentSettings,
  DEFAULT_SETTINGS_FILE,
  readSettings,
  serversOf,
} from '../../../features/hypervisors/agent/settings.ts';
import { defined } from '../../parse/input.ts';
import { agentUnit, connectionStep, hasOldSettings, restartRunningAgent } from '../agent.ts';
import { jsonText, readTextIfExists, writeSetupFile } from '../files.ts';
import { serviceUnit } from '../local-service.ts';
import { withCurrentCidrs } from '../networks.ts';
import type { Programs } from '../programs.ts';
import { bindingLabelOf, bindingOf, type SetupRecord } from '../record.ts';
import { CA_PATH, TOKEN_PATH } from '../service.ts';
import { planOf, setupRefusal, type SetupStep, type StepPlan } from '../steps.ts';
import { type Admin, savedSecretIn } from './admin.ts';
import { isThisService, type ServiceEndpoint } from './endpoint.ts';

export function readAgent(): AgentSettings | undefined {
  return existsSync(DEFAULT_SETTINGS_FILE) ? readSettings() : undefined;
}

/** The agent's settings, if it uses only the service on this port of this machine. */
export async function agentOfLocalService(port: number): Promise<AgentSettings | undefined> {
  const agent = readAgent();
  const [server = '', other] = agent ? serversOf(agent) : [];
  return other === undefined && (await isThisService(server, port)) ? agent : undefined;
}

/**
 * Returns the step that creates the agent's token. The agent is restarted with it at once, so that new VMs can still start if a later step
 * fails.
 */
export async function agentTokenSteps(
  agent: AgentSettings,
  admin: Admin,
  record: SetupRecord,
  programs: Programs,
): Promise<SetupStep[]> {
  const { host, token_file = TOKEN_PATH } = agent;
  if (await admin.accepts(savedSecretIn(token_file))) return [];
  const exists = admin.tokens.includes(host);
  if (exists && !record.has_token) {
    throw setupRefusal(
      `The agent needs the secret of the existing token ${host}. Save it in ${token_file}, or revoke that token`,
    );
  }
  const run = async () => {
    const networks = await networksOf(agent, record, admin);
    if (exists) await admin.client.tokens.revoke(host);
    const request = defined({ name: host, role: 'allocator', own: true, networks });
    await admin.createToken(request, (secret) => writeSetupFile(token_file, `${secret}\n`, 0o600));
    writeSettings({ ...agent, token_file });
    await restartRunningAgent(programs);
  };
  const text = `${exists ? 'Replace' : 'Create'} the token ${host}, limited to this host and its networks, in ${token_file}`;
  return [{ text, run }];
}

export function isConnected(agent: AgentSettings, { url, ca }: ServiceEndpoint): boolean {
  const isOutdated = existsSync(agent.socket) && hasOldSettings(agent);
  return (
    agent.server === url &&
    agent.token_file !== undefined &&
    readTextIfExists(agent.ca_file ?? '') === ca() &&
    !isOutdated
  );
}

export async function planReconnection(endpoint: ServiceEndpoint, programs: Programs): Promise<StepPlan> {
  const unit = agentUnit(programs);
  const shouldRun = (await unit.shouldRun()) || (await unit.isEnabled());
  const run = async () => {
    const ca = endpoint.ca();
    if (ca !== undefined) writeSetupFile(CA_PATH, ca);
    const { token_file = existsSync(TOKEN_PATH) ? TOKEN_PATH : undefined, ...former } = readSettings();
    writeSettings(defined({ ...former, server: endpoint.url, ca_file: ca && CA_PATH, token_file }));
    if (ca === undefined) rmSync(CA_PATH, { force: true });
    if (!shouldRun) return;
    await unit.launchStep('Restart').run();
    if (await serviceUnit(programs).isActive()) await connectionStep(readSettings()).run();
  };
  const notes = shouldRun ? [] : [`${unit.name} is not running. If you run the agent in another way, restart it.`];
  return { steps: [{ text: `Connect the agent to ${endpoint.url}`, run }], notes };
}

/** Plans the agent's move to other nodes of the same cluster, which have the same CA and tokens. */
export async function planRedirection(
  urls: readonly string[],
  programs: Programs,
  { mustConnect = true } = {},
): Promise<StepPlan> {
  const isRunning = await agentUnit(programs).shouldRun();
  const run = async () => {
    const [url = '', ...others] = urls;
    writeSettings({ ...readSettings(), server: others.length > 0 ? [...urls] : url });
    await restartRunningAgent(programs);
    if (isRunning && mustConnect) await connectionStep(readSettings()).run();
  };
  return planOf([{ text: `Connect the agent to ${urls.join(' and ')}`, run }]);
}

/** Writes the keys in the same order as the hypervisor's setup, which would otherwise see a change and write the file again. */
function writeSettings({ token_file, bindings, ...rest }: AgentSettings): void {
  writeSetupFile(DEFAULT_SETTINGS_FILE, jsonText({ ...rest, token_file, bindings }));
}

/** The IDs of the agent's networks, or undefined if it serves a whole VRF. */
async function networksOf(
  { bindings }: AgentSettings,
  { segments }: SetupRecord,
  { client }: Admin,
): Promise<string[] | undefined> {
  const existing = await client.networks.list();
  const ids = new Set<string>();
  for (const binding of bindings) {
    const segment = segments.find((each) => bindingLabelOf(each) === bindingLabelOf(binding));
    const { networks, vrf = 'default' } = segment ? bindingOf(withCurrentCidrs(segment, existing)) : binding;
    if (!networks) return undefined;
    for (const name of networks) ids.add((await client.networks.get(name, { vrf })).id);
  }
  return [...ids];
}
