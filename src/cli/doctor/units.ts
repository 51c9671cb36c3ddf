import { agentUnit } from '../setup/agent.ts';
import { shadowingProgram } from '../setup/installation.ts';
import { serviceUnit, trialServerAt } from '../setup/local-service.ts';
import { Programs } from '../setup/programs.ts';
import { hasSystemd, type SystemdUnit } from '../setup/systemd.ts';
import { programFault } from '../setup/unit-program.ts';
import { type Diagnosis, ok, problem, warning } from './diagnosis.ts';

const ABOUT = 'systemd';

/**
 * Asks systemd about the service and the agent.
 *
 * @param agentsServer the URL of the service, if this host is a hypervisor
 */
export async function checkUnits(env: NodeJS.ProcessEnv, agentsServer: string | undefined): Promise<Diagnosis[]> {
  if (!hasSystemd() || process.getuid?.() !== 0) return [];
  const programs = new Programs(env);
  const service = serviceUnit(programs);
  const findings = await Promise.all([service, agentUnit(programs)].map((unit) => checkUnit(unit, programs)));
  const shadow = shadowingProgram();
  const trial =
    agentsServer === undefined || (await service.isActive()) ? undefined : await trialServerAt(agentsServer, programs);
  return [
    ...findings.flatMap((finding) => finding ?? []),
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

/** @returns undefined for a unit that is not in use */
export async function checkUnit(unit: SystemdUnit, programs: Programs): Promise<Diagnosis | undefined> {
  const { name } = unit;
  const [state, isEnabled] = [await unit.state(), await unit.isEnabled()];
  if (!isEnabled && state !== 'active' && state !== 'activating') return undefined;
  const fault = await programFault(unit.text('now'), programs);
  if (fault)
    return problem(ABOUT, `${name} cannot start${state === 'active' ? ' again' : ''}: ${fault.what}`, fault.remedy);
  if (state === 'inactive') return problem(ABOUT, `${name} is stopped`, `systemctl start ${name}`);
  if (state !== 'active') {
    const what = `${name} ${state === 'failed' ? 'has failed' : 'is not ready'}. It has logged: ${await unit.lastMessage()}`;
    return problem(ABOUT, what, `fix that, and run: systemctl restart ${name}`);
  }
  if (!isEnabled) return warning(ABOUT, `${name} does not start at boot`, `systemctl enable ${name}`);
  if (unit.updateSteps().length > 0) return warning(ABOUT, `${unit.path} is outdated`, 'ippool setup upgrade');
  return ok(ABOUT, `${name} runs, and starts at boot`);
}
