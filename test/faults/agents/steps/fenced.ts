// Seeds in which a cluster manager runs all VMs, and all hosts are in one fenced group.
import { describe } from '../checks.ts';
import { CATCH_UP_MS } from '../contact.ts';
import type { Machine } from '../host/machine.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import type { Site, Spot } from '../site.ts';
import { STEPS } from './mix.ts';
import { type Action, type Step, step } from './step.ts';
import { isIdle, launch } from './users.ts';

/** Nobody resumes a guest beside the cluster manager. */
const ALLOWED = [
  ...['stop', 'migrate', 'vm delete', 'replace an address', 'allocate', 'release', 'move the clock'],
  ...['flaky network', 'partition that refuses', 'deliver late requests'],
  ...['crash the agent', 'crash libvirtd', 'crash the service'],
];

const siblingsOf = ({ domain }: Spot, { spots }: Site) => spots.filter((each) => each.domain.vm === domain.vm);
/** After a crash of libvirtd, the source of a migration may still have a process. */
const runningOf = (spot: Spot, site: Site) => siblingsOf(spot, site).filter(({ domain }) => domain.qemu);
const isTarget = (spot: Spot, site: Site) =>
  isIdle(spot) && !spot.domain.qemu && siblingsOf(spot, site).every(({ domain }) => domain.jobs === 0);
const targets = (site: Site) => site.spots.filter((spot) => isTarget(spot, site));

/** The only host of a VM that runs. */
function hostOf(spot: Spot, site: Site): Machine | undefined {
  const [only, another] = runningOf(spot, site);
  return another ? undefined : only?.machine;
}

function isConnected(machine: Machine, { contact }: Site): boolean {
  return machine.run?.agent?.isConnected === true && !contact.isCutOff(machine) && !machine.link.hasStuck;
}

/** The general list of causes accepts that a VM belongs to another host, but a fenced host is no cause here. */
function judge(target: Spot, fenced: Machine, outcome: string, { stage }: Site): void {
  if (outcome.includes(`belong to host ${fenced.host}`))
    stage.fail('needless refusal', `${describe(target)}: ${outcome}`, target.domain.vm.name);
}

function failOver(target: Spot, site: Site): Action | undefined {
  const { stage, exceptions } = site;
  const fenced = hostOf(target, site);
  if (!fenced) return undefined;
  const run = async () => {
    exceptions.losesPower(fenced);
    fenced.powerOff();
    stage.time.after(stage.repairs, stage.between(1, 20_000), () => fenced.boot());
    const { power } = fenced;
    const outcome = String(await launch(site, target, lifecycle.start).run());
    if (fenced.power === power) judge(target, fenced, outcome, site);
    return outcome;
  };
  return { text: `${describe(target)}, after ${fenced.name} is fenced`, run };
}

/** The fenced host is back before the start, but without its libvirtd. */
function failOverAfterReboot(target: Spot, site: Site): Action | undefined {
  const { stage, exceptions, service } = site;
  const fenced = hostOf(target, site);
  if (!fenced || !isConnected(fenced, site)) return undefined;
  const run = async () => {
    exceptions.losesPower(fenced);
    fenced.powerOff();
    fenced.boot();
    fenced.libvirt.crash();
    stage.time.after(stage.repairs, stage.between(10_000, 20_000), () => fenced.boot());
    await stage.wait(stage.between(1, 5000));
    if (!isTarget(target, site) || runningOf(target, site).length > 0) return 'overtaken';
    const outcome = String(await launch(site, target, lifecycle.start).run());
    // Only libvirt can tell the agent why a released address must stay held.
    if (service.ledger.grantsOf(target.domain.vm.uuid).length > 0) judge(target, fenced, outcome, site);
    return outcome;
  };
  return { text: `${describe(target)}, after ${fenced.name} has rebooted`, run: () => stage.alone(run) };
}

/** A silent host counts as fenced, so this happens only while both hosts can answer. The checks then allow no second guest. */
function startSecondGuest(target: Spot, site: Site): Action | undefined {
  const { stage, service } = site;
  const former = hostOf(target, site);
  const canAnswer = () => [former!, target.machine].every((each) => isConnected(each, site));
  if (!former || service.hasSlowReaders || !canAnswer()) return undefined;
  const run = async () => {
    await stage.wait(CATCH_UP_MS);
    if (!canAnswer() || !isTarget(target, site) || hostOf(target, site) !== former) return 'overtaken';
    return launch(site, target, lifecycle.start).run();
  };
  return { text: `${describe(target)}, while it runs on ${former.name}`, run: () => stage.alone(run) };
}

/** Declares the group. @returns the steps of the seed */
export async function fencedMix({ admin, profile }: Site): Promise<Step[]> {
  await admin.fencedGroups.set('ha', { hosts: [...profile.hosts], vms: profile.vms.map(({ uuid }) => uuid) });
  return [
    step('managed start', 20, targets, (spot, site) =>
      runningOf(spot, site).length > 0 ? undefined : launch(site, spot, lifecycle.start),
    ),
    step('fenced failover', 8, targets, failOver),
    step('failover after a reboot', 6, targets, failOverAfterReboot),
    step('start a second guest', 12, targets, startSecondGuest),
    ...STEPS.filter(({ name }) => ALLOWED.includes(name)),
  ];
}
