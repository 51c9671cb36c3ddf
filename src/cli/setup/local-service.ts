// The ippool service on this host, as a unit of systemd.
import { existsSync } from 'node:fs';
import { Unreachable } from '../../client/errors.ts';
import type { Config } from '../../config/config.ts';
import { packageVersion } from '../../base/process/version.ts';
import { flagError } from '../parse/input.ts';
import { readTextIfExists, removeSteps, rewriteFile } from './files.ts';
import { isHandStartedIppool, listenerOn, loopbackPortOf } from './listener.ts';
import { Programs } from './programs.ts';
import { readRecord, recordSteps } from './record.ts';
import { isThisService } from './server/endpoint.ts';
import { allowingEmptyStart, requireServerData } from './server/lost-data.ts';
import { environmentOf, planDataCopy, serviceConfigOf } from './service-data.ts';
import type { Service } from './service.ts';
import { SERVICE_UNIT } from './shipped.ts';
import { joinPlans, planOf, setupRefusal, type SetupStep, type StepPlan } from './steps.ts';
import { hasSystemd, SystemdUnit, valuesIn } from './systemd.ts';
import { requireRunnable } from './unit-program.ts';

export const SERVICE_ENV_FILE = '/etc/default/ippool';
const PORT_LINES = '# From ippool setup --port.\nIPPOOL_PORT=';
const DEFAULT_PORT = 8080;
/** For a unit with `DynamicUser`, systemd keeps the state in the second folder, and makes the first a link to it. */
const STATE_LINK = '/var/lib/ippool';
const STATE_FOLDER = '/var/lib/private/ippool';

export function serviceUnit(programs: Programs): SystemdUnit {
  return new SystemdUnit('ippool.service', SERVICE_UNIT, programs);
}

/** Whether a URL leads to the service that this host's unit runs. */
export async function isLocalService(server: string, env: NodeJS.ProcessEnv): Promise<boolean> {
  try {
    const unit = serviceUnit(new Programs(env));
    return await isThisService(server, serviceConfigOf(unit, environmentOf(unit)).port);
  } catch {
    return false; // the unit's settings are invalid
  }
}

/** Whether setup has started the service. For a setup.json without a version, only the header of the unit file shows that. */
export function isOurService(programs: Programs): boolean {
  return readRecord().has_service || serviceUnit(programs).isOurs;
}

/** Refuses to start a service that has lost its data. A service whose first start has failed had none. @throws PoolError */
export async function refuseEmptyRestart(unit: SystemdUnit): Promise<void> {
  const { server, has_service, segments } = readRecord();
  const hasRun = server !== undefined || (has_service && (segments.length > 0 || (await unit.isEnabled())));
  if (!hasRun) return;

  // A missing link does not mean that the data is lost: systemd creates the link at the next start.
  const config = serviceConfigOf(unit, environmentOf(unit));
  const lacksLink = config.data === STATE_LINK && hasDynamicUser(unit) && !existsSync(STATE_LINK);
  requireServerData(lacksLink ? { ...config, data: STATE_FOLDER } : config);
}

/**
 * Plans the start of this host's service after a connection has failed. It does so only if the unreachable address is the service's own.
 * Any other address may be a tunnel or a proxy that is temporarily down, and an empty service there would allocate addresses that are in
 * use.
 *
 * @param error the failure, which has the unreachable address
 *
 * @param chosenPort the value of `--port`
 *
 * @throws `error`, unless the address belongs to this host's stopped service; PoolError
 */
export async function planServiceStart(
  error: Unreachable,
  chosenPort: number | undefined,
  programs: Programs,
): Promise<StepPlan> {
  const { server } = error;
  const unit = serviceUnit(programs);
  const secured = server.startsWith('https:') ? tlsConfigOf(unit) : undefined;
  if (secured && (await isThisService(server, secured.port)) && !(await unit.isActive())) {
    const notes = readRecord().server
      ? ['To check the rest of the server, such as its backups, run: ippool setup server']
      : [];
    return joinPlans(await planServiceLaunch(secured.port, programs, environmentOf(unit)), { steps: [], notes });
  }

  const port = loopbackPortOf(server);
  if (port === undefined || server !== `http://127.0.0.1:${port}` || !hasSystemd()) throw error;
  const configured = Number(environmentOf(unit).IPPOOL_PORT ?? DEFAULT_PORT);
  if (await unit.isActive()) {
    if (chosenPort === undefined || chosenPort === configured) throw error;
    throw flagError('port', `differs from the port ${configured} of the running ${unit.name}. Stop that first`);
  }
  if (port !== (chosenPort ?? configured)) {
    throw new Unreachable(
      server,
      `ippool does not answer there, and setup starts a service on that port only with --port ${port}`,
    );
  }

  const notes =
    port === DEFAULT_PORT ? [] : [`Other ippool commands find the service after: export IPPOOL_PORT=${port}`];
  return joinPlans(await planServiceLaunch(port, programs, environmentOf(unit)), { steps: [], notes });
}

/** Returns the service's settings if its variables turn on TLS. These variables remain after ippool is uninstalled. */
export function tlsConfigOf(unit: SystemdUnit): Config | undefined {
  if (!hasSystemd() || !/^\s*IPPOOL_TLS_/m.test(readTextIfExists(SERVICE_ENV_FILE) ?? '')) return undefined;
  try {
    const config = serviceConfigOf(unit, environmentOf(unit));
    return config.tls ? config : undefined;
  } catch {
    return undefined; // starting the service reports invalid settings
  }
}

/**
 * Returns the plan that installs, starts, and enables the stopped service. It may begin empty; see {@link refuseEmptyRestart}.
 *
 * @param env the service's variables after the caller's earlier steps; if they give another port than `port`, the plan changes the port
 * @throws PoolError
 */
export async function planServiceLaunch(port: number, programs: Programs, env: NodeJS.ProcessEnv): Promise<StepPlan> {
  const unit = serviceUnit(programs);
  const listener = await listenerOn(port, programs);
  if (listener) {
    throw setupRefusal(
      `Port ${port} belongs to ${listener.name} (process ${listener.pid}), which does not answer as ippool. Stop it, or choose another port with --port`,
    );
  }
  refuseMountOnLink(unit);
  await requireRunnable(unit, programs);

  // If the user has enabled the service, setup does not record it as its own, so an undo will not stop it.
  const has_service = isOurService(programs) || (!unit.isUsers && !(await unit.isEnabled()));
  const preparations = [
    ...recordSteps({ ...readRecord(), has_service }, 'the service'),
    ...(port === Number(env.IPPOOL_PORT ?? DEFAULT_PORT) ? [] : [portStep(port)]),
    ...unit.installSteps(),
  ];
  const starts = (await unit.startSteps(false)).map(allowingEmptyStart);
  return joinPlans(planOf(preparations), await planDataCopy(unit, programs, env), planOf(starts));
}

function hasDynamicUser(unit: SystemdUnit): boolean {
  return valuesIn(unit.text('planned'), 'DynamicUser').at(-1) === 'yes';
}

/** systemd cannot replace a mount point with its link, and says only "Device or resource busy". */
function refuseMountOnLink(unit: SystemdUnit): void {
  if (!hasDynamicUser(unit) || !readTextIfExists('/proc/self/mounts')?.includes(` ${STATE_LINK} `)) return;
  throw setupRefusal(
    `A disk is mounted on ${STATE_LINK}, where systemd must create a link. Unmount it, remove that empty folder, create ${STATE_FOLDER}, mount the disk there, and update /etc/fstab`,
  );
}

function portStep(port: number): SetupStep {
  const run = () =>
    rewriteFile(SERVICE_ENV_FILE, `${usersSettings().replace(/(?<=[^\n])$/, '\n')}${PORT_LINES}${port}\n`);
  return { text: `Set the port ${port} in ${SERVICE_ENV_FILE}`, run };
}

function usersSettings(): string {
  return (readTextIfExists(SERVICE_ENV_FILE) ?? '').replace(new RegExp(`${PORT_LINES}\\d+\\n`), '');
}

/** Updates the unit, and restarts the service if it runs. */
export async function planServiceUpgrade(programs: Programs): Promise<StepPlan> {
  const unit = serviceUnit(programs);
  const isRunning = await unit.shouldRun();
  if (isRunning) await requireRunnable(unit, programs);
  const copy = await planDataCopy(unit, programs);
  if (!isRunning) {
    const notes = (await unit.isEnabled()) ? [`${unit.name} is stopped. Start it with: systemctl start ippool`] : [];
    return joinPlans(copy, { steps: unit.updateSteps(), notes });
  }
  const restart =
    copy.steps.length === 0
      ? [unit.launchStep('Restart')]
      : [unit.pauseStep(), ...copy.steps, unit.launchStep('Start')];
  return { steps: [...unit.updateSteps(), ...restart], notes: copy.notes };
}

/** Plans the maintenance of a running service: enables it, upgrades it if setup has started it, and warns if it runs outside systemd. */
export async function planServiceUpkeep(service: Service, programs: Programs): Promise<StepPlan> {
  if (!hasSystemd()) return planOf([]);
  const unit = serviceUnit(programs);
  if (!(await unit.isActive())) {
    const trial = await trialServerAt(service.client.server, programs);
    const remedy =
      'Stop it and repeat this command, which then starts an empty permanent service. To keep its data, run ippool setup server instead, which prints the steps.';
    return { steps: [], notes: trial === undefined ? [] : [`${trial}. ${remedy}`] };
  }
  // The user's own service is not upgraded, but the agent needs it after a reboot too.
  if (!isOurService(programs)) return planOf(service.isRemote ? [] : await unit.startSteps(false));
  const isOtherVersion = !service.isRemote && (await service.client.health()).version !== packageVersion();
  const upgrade = isOtherVersion || unit.updateSteps().length > 0 ? await planServiceUpgrade(programs) : planOf([]);
  return joinPlans(upgrade, planOf(await unit.startSteps(false)));
}

/** @returns a warning, if the server at a URL was started by hand on this host */
export async function trialServerAt(server: string, programs: Programs): Promise<string | undefined> {
  const port = loopbackPortOf(server);
  const listener = port === undefined ? undefined : await listenerOn(port, programs);
  if (!listener || !isHandStartedIppool(listener)) return undefined;
  return `${server} is process ${listener.pid}, which was started by hand and will be gone after a reboot`;
}

/** Plans the removal of a service that setup has started. If the user has configured it, it stays, because it may serve other hosts. */
export async function planServiceRemoval(programs: Programs): Promise<StepPlan> {
  const unit = serviceUnit(programs);
  if (!hasSystemd() || !isOurService(programs)) return planOf([]);
  if (usersSettings() !== '' || unit.isUsers || existsSync(`${unit.path}.d`)) {
    return { steps: [], notes: [`${unit.name} keeps running, because you have configured it.`] };
  }
  const steps = [...(await unit.stopSteps()), ...unit.uninstallSteps(), ...removeSteps(SERVICE_ENV_FILE)];
  return { steps, notes: ["The service's data remains in /var/lib/ippool."] };
}
