import { existsSync } from 'node:fs';
import { DEFAULT_SETTINGS_FILE, readSettings } from '../../features/hypervisors/agent/settings.ts';
import { agentUnit } from './agent.ts';
import { checksumUnit } from './checksums.ts';
import { dnsmasqUnit, dnsRuleSteps } from './dnsmasq.ts';
import { repointingSteps, shadowingProgram } from './installation.ts';
import { allHooks, planHooks } from './libvirt/hooks.ts';
import { isOurService, planServiceUpgrade } from './local-service.ts';
import type { Programs } from './programs.ts';
import { Proxmox } from './proxmox/proxmox.ts';
import { readRecord, recordSteps } from './record.ts';
import { backupUnits } from './server/backups.ts';
import { planNodeUpgrade } from './server/node/upgrade.ts';
import { joinPlans, planOf, setupRefusal, type StepPlan } from './steps.ts';
import { hasSystemd } from './systemd.ts';
import { requireRunnable } from './unit-program.ts';

/**
 * Upgrades this host's setup to the installed version. It needs neither a token nor the service, starts no service or agent that the user
 * has stopped, and leaves dnsmasq and the hypervisor running, so the package can run it unattended.
 */
export async function planUpgrade(programs: Programs): Promise<StepPlan> {
  if (!hasSystemd()) {
    throw setupRefusal('This host does not run systemd. Upgrade it by hand, as docs/operate/upgrade.md says');
  }

  const record = { ...readRecord(), has_service: isOurService(programs) };
  const isBound = record.segments.length > 0;
  const others = [...Object.values(backupUnits(programs)), dnsmasqUnit('', programs)];
  const migration = isBound || record.has_service ? recordSteps(record) : [];
  const shadow = shadowingProgram();
  const node = await planNodeUpgrade(programs);
  const hooks = isBound && existsSync(DEFAULT_SETTINGS_FILE) ? await planHookUpgrade(programs) : planOf([]);

  return joinPlans(
    planOf(checksumUnit('', programs).updateSteps()),
    planOf(migration),
    await planServiceUpgrade(programs),
    // The hooks come before the agent, which refuses the starts of an outdated one.
    planOf(allHooks().flatMap(repointingSteps)),
    hooks,
    await planAgentUpgrade(programs),
    planOf(others.flatMap((unit) => unit.updateSteps())),
    planOf(await dnsRuleSteps(record.segments, programs)),
    node,
    { steps: [], notes: shadow ? [shadow.join('. Remove it with: ')] : [] },
  );
}

async function planAgentUpgrade(programs: Programs): Promise<StepPlan> {
  const unit = agentUnit(programs);
  if (!(await unit.shouldRun())) return planOf(unit.updateSteps());

  await requireRunnable(unit, programs);
  return planOf([...unit.updateSteps(), unit.launchStep('Restart')]);
}

/** The previous release's hooks work with this agent, so a failure here becomes a note, and does not block the rest of the upgrade. */
async function planHookUpgrade(programs: Programs): Promise<StepPlan> {
  try {
    const settings = readSettings();
    return settings.hypervisor === 'proxmox'
      ? (await Proxmox.read(programs)).planHooks(settings)
      : planHooks(settings, programs);
  } catch (error) {
    return {
      steps: [],
      notes: [`The hooks stay as they are. ${(error as Error).message}, and run ippool setup upgrade.`],
    };
  }
}
