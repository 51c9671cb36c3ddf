// Seeds in which a cluster manager runs all VMs, and all hosts are in one fenced group.
import { describe } from '../checks.ts';
import { CATCH_UP_MS } from '../contact.ts';
import type { Machine } from '../host/machine.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import type { Site, Spot } from '../site.ts';
import { SLOW_WRITES } from './faults.ts';
import { STEPS } from './mix.ts';
import { type Action, perform, type Step, step } from './step.ts';
import { isIdle, launch } from './users.ts';

/** Nobody resumes a guest beside the cluster manager. */
const ALLOWED = [
  'stop',
  'migrate',
  'vm delete',
  'replace an address',
  'allocate',
  'release',
  'move the clock',
  'flaky network',
  'partition that refuses',
  'deliver late requests',
  'crash the agent',
  'crash libvirtd',
  'crash the service',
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
  if (outcome.includes(`belong to host ${fenced.host}`)) {
    stage.fail('needless refusal', `${describe(target)}: ${outcome}`, target.domain.vm.name);
  }
}

/** A slow service may still be working on the fenced host's own start, and grants only the first of two concurrent starts. */
function mayStillStartOn(fenced: Machine, { domain }: Spot, { contact, service }: Site): boolean {
  return contact.isServiceSlow && !service.ledger.grantsOf(domain.vm.uuid).some(({ host }) => host === fenced.host);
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
    const isConcurrent = mayStillStartOn(fenced, target, site);
    const outcome = String(await launch(site, target, lifecycle.start).run());
    if (fenced.power === power && !isConcurrent) judge(target, fenced, outcome, site);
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
    const isConcurrent = mayStillStartOn(fenced, target, site);
    const outcome = String(await launch(site, target, lifecycle.start).run());
    // Only libvirt can tell the agent why a released address must stay held.
    if (service.ledger.grantsOf(target.domain.vm.uuid).length > 0 && !isConcurrent) {
      judge(target, fenced, outcome, site);
    }
    return outcome;
  };
  return { text: `${describe(target)}, after ${fenced.name} has rebooted`, run: () => stage.alone(run) };
}

/**
 * Starts second guests of running VMs at once. A silent host counts as fenced, so this happens only while both hosts can answer, however
 * slow the service is. The checks then allow no second guest.
 */
function startSecondGuests(chosen: readonly Spot[], site: Site): Action | undefined {
  const { stage, service } = site;
  const formers = new Map(chosen.map((target) => [target, hostOf(target, site)]));
  const isPossible = (target: Spot) => {
    const former = hostOf(target, site);
    if (!former || former !== formers.get(target) || !isTarget(target, site)) return false;
    return [former, target.machine].every((each) => isConnected(each, site));
  };
  const possible = chosen.filter(isPossible);
  if (possible.length === 0 || service.hasSlowReaders) return undefined;
  const start = (target: Spot) => perform(site, 'step', 'start a second guest', launch(site, target, lifecycle.start));
  const run = async () => {
    await stage.wait(CATCH_UP_MS);
    await Promise.all(possible.filter(isPossible).map(start));
  };
  return { text: possible.map(describe).join(', '), run: () => stage.alone(run) };
}

/** One target for each VM. */
function targetsOfAll(site: Site): Spot[] {
  return site.profile.vms.flatMap((vm) => site.stage.any(targets(site).filter(({ domain }) => domain.vm === vm)) ?? []);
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
    step('one second guest', 6, targets, (spot, site) => startSecondGuests([spot], site)),
    step('many second guests', 8, targets, (_, site) => startSecondGuests(targetsOfAll(site), site)),
    { ...SLOW_WRITES, weight: 5 },
    ...STEPS.filter(({ name }) => ALLOWED.includes(name)),
  ];
}
