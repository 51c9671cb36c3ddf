import { BACKUP_FOLDER } from '../../backup/series.ts';
import type { Context } from '../../command.ts';
import { removeSteps } from '../files.ts';
import type { Programs } from '../programs.ts';
import { readRecord, RECORD_PATH, recordSteps } from '../record.ts';
import { joinPlans, planOf, type StepPlan } from '../steps.ts';
import { Admin } from './admin.ts';
import { backupRemovalSteps } from './backups.ts';
import { isThisService, LOOPBACK, PUBLIC_CA_PATH, serviceEndpointOf, urlHostnameOf } from './endpoint.ts';
import { agentOfLocalService, planReconnection } from './local-agent.ts';
import { loginStep, rootLogin } from './root-login.ts';
import { ServiceSettings } from './settings.ts';

/**
 * Plans `ippool setup server --undo`. The steps close the service to other hosts first, and update setup.json last, so that a failed undo
 * can be repeated.
 */
export async function planServerUndo({ input, env }: Context, programs: Programs): Promise<StepPlan> {
  const { server, ...record } = readRecord();
  if (!server) return planOf([]);
  const settings = new ServiceSettings(programs);
  const { unit, users } = settings;
  // If the service has the user's own certificate, local programs must keep using a host name that the certificate covers.
  const localName = users.tls?.current.cert && settings.tlsVariables([urlHostnameOf(server.url)]);
  const variables = { ...localName, ...settings.loopbackVariables() };
  const endpoint = await serviceEndpointOf(settings.configWith(variables));
  const agent = await agentOfLocalService(users.port);
  const isActive = await unit.isActive();
  const isClosed = isActive && settings.has(variables);
  if (isActive && !isClosed && !input.on('force')) {
    const admin = await Admin.connect(settings, env);
    await admin.requireNoOtherHosts(agent?.host, 'Undo the setup there first, or pass --force');
  }

  const purpose = `Listen only on ${LOOPBACK}`;
  const login = rootLogin(env);
  const isEmpty = record.segments.length === 0 && !record.has_service;
  const notes = [
    `The service remains for this machine at ${endpoint.url}, and still requires a token. You can close port ${users.port} in your firewall.`,
    `The tokens, the CA, and the backups in ${BACKUP_FOLDER} remain.`,
  ];
  return joinPlans(
    !isClosed && (await unit.shouldRun())
      ? await settings.planRestart(variables, purpose)
      : planOf(settings.writeSteps(variables, purpose)),
    agent ? await planReconnection(endpoint, programs) : planOf([]),
    planOf(login && (await isThisService(login.server, users.port)) ? [loginStep(endpoint, login.token, env)] : []),
    planOf(await backupRemovalSteps(server.has_timer, programs)),
    planOf(users.tls ? [] : removeSteps(PUBLIC_CA_PATH)),
    { steps: isEmpty ? removeSteps(RECORD_PATH) : recordSteps(record, 'the change'), notes },
  );
}
