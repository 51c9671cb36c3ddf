import { clusterBackend } from '../../config/cluster-backend.ts';
import { acceptsConnections } from '../connect/identify.ts';
import { agentUnit } from '../setup/agent.ts';
import { shadowingProgram } from '../setup/installation.ts';
import { serviceUnit, trialServerAt } from '../setup/local-service.ts';
import { Programs } from '../setup/programs.ts';
import { isThisService } from '../setup/server/endpoint.ts';
import { environmentOf, hasJournal, serviceConfigOf } from '../setup/service-data.ts';
import { hasSystemd, type SystemdUnit } from '../setup/systemd.ts';
import { programFault } from '../setup/unit-program.ts';
import { type AlarmingCheck, type CheckList, RESTART_MS } from './check.ts';
import { type Diagnosis, doctorOnly, ok, problem, warning } from './diagnosis.ts';

const ABOUT = 'systemd';

type FindFault = (unit: SystemdUnit) => ReturnType<typeof programFault>;

/**
 * Lists the checks of the service's and the agent's units.
 *
 * @param applies false if the user asks about another service than the one that systemd runs
 * @param agentsServer the URL of the service, if this host is a hypervisor
 */
export function ownUnitChecks(
  env: NodeJS.ProcessEnv,
  applies: () => boolean,
  agentsServer: () => Promise<string | undefined>,
): CheckList {
  const programs = new Programs(env);
  return {
    serviceUnit: unitCheck('service', () => (applies() ? [serviceUnit(programs)] : []), programs),
    agentUnit: unitCheck('agent', () => (applies() ? [agentUnit(programs)] : []), programs),
    disabledService: {
      doctorOnly: 'advice',
      run: async () => (applies() ? checkDisabledService(programs, await agentsServer()) : []),
    },
    installation: {
      doctorOnly: 'advice',
      run: async () => (applies() ? checkInstallation(programs, await agentsServer()) : []),
    },
  };
}

/** Asks systemd about some units. Only doctor tries their program, because that starts a temporary unit. */
export function unitCheck(
  code: AlarmingCheck['code'],
  units: () => readonly SystemdUnit[],
  programs: Programs,
): AlarmingCheck {
  const checkEach = async (findFault?: FindFault) =>
    canAskSystemd()
      ? (await Promise.all(units().map((unit) => checkUnit(unit, findFault)))).flatMap((each) => each ?? [])
      : [];
  return {
    code,
    graceMs: RESTART_MS,
    run: () => checkEach((unit) => programFault(unit.text('now'), programs)),
    unattended: () => checkEach(),
  };
}

/**
 * Reports that the agent's service has not started at boot. The package installs the unit on every host, so it counts only if it has data
 * and the agent's address. An empty service would give out addresses that are in use.
 */
async function checkDisabledService(programs: Programs, agentsServer: string | undefined): Promise<Diagnosis[]> {
  if (agentsServer === undefined || !canAskSystemd() || (await acceptsConnections(agentsServer))) return [];
  const unit = serviceUnit(programs);
  const obstacle = await unit.obstacle();
  if (!obstacle) return [];

  try {
    const config = serviceConfigOf(unit, environmentOf(unit));
    const hasData = clusterBackend(config) !== undefined || hasJournal(config.data);
    if (!hasData || !(await isThisService(agentsServer, config.port))) return [];
  } catch {
    return []; // the unit cannot start with invalid settings
  }
  const remedy = `unless a container or a tunnel belongs at that address, run: ${obstacle.command}`;
  return [problem(ABOUT, `${obstacle.cause}, and nothing answers at ${agentsServer}`, remedy)];
}

/** Looks for a second installation, and for a service that was started by hand. */
async function checkInstallation(programs: Programs, agentsServer: string | undefined): Promise<Diagnosis[]> {
  if (!canAskSystemd()) return [];
  const service = serviceUnit(programs);
  const shadow = shadowingProgram();
  const trial =
    agentsServer === undefined || (await service.isActive()) ? undefined : await trialServerAt(agentsServer, programs);
  return [
    ...(shadow ? [warning('Installation', ...shadow)] : []),
    ...(trial === undefined
      ? []
      : [
          warning(
            ABOUT,
            trial,
            'if it is only a trial, stop it and run ippool setup again, which starts a service with data of its own',
          ),
        ]),
  ];
}

function canAskSystemd(): boolean {
  return hasSystemd() && process.getuid?.() === 0;
}

/** @returns undefined for a unit that is not in use, and if systemd does not answer */
async function checkUnit(unit: SystemdUnit, findFault?: FindFault): Promise<Diagnosis | undefined> {
  const { name } = unit;
  const state = await unit.state();
  const isEnabled = await unit.isEnabled();
  if (state === '' || (!isEnabled && state !== 'active' && state !== 'activating')) return undefined;
  const fault = await findFault?.(unit);
  if (fault) {
    return problem(ABOUT, `${name} cannot start${state === 'active' ? ' again' : ''}: ${fault.what}`, fault.remedy);
  }
  if (state === 'inactive') return problem(ABOUT, `${name} is stopped`, `systemctl start ${name}`);
  if (state !== 'active') {
    const what = `${name} ${state === 'failed' ? 'has failed' : 'is not ready'}. It has logged: ${await unit.lastMessage()}`;
    return problem(ABOUT, what, `fix that, and run: systemctl restart ${name}`);
  }
  if (!isEnabled) return warning(ABOUT, `${name} does not start at boot`, `systemctl enable ${name}`);
  if (unit.updateSteps().length > 0) {
    return doctorOnly('advice', warning(ABOUT, `${unit.path} is outdated`, 'ippool setup upgrade'));
  }
  return ok(ABOUT, `${name} runs, and starts at boot`);
}
