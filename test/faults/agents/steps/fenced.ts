// Seeds in which a cluster manager runs all VMs, and all hosts are in one fenced group.
import { describe } from '../checks.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import type { Site, Spot } from '../site.ts';
import { STEPS } from './mix.ts';
import { type Action, type Step, step } from './step.ts';
import { isIdle, launch } from './users.ts';

/** Nobody starts a guest by hand, or resumes one, beside the cluster manager. */
const ALLOWED = [
  ...['stop', 'migrate', 'vm delete', 'replace an address', 'allocate', 'release', 'move the clock'],
  ...['flaky network', 'partition that refuses', 'deliver late requests', 'crash the agent', 'crash the service'],
];

const siblingsOf = ({ domain }: Spot, { spots }: Site) => spots.filter((each) => each.domain.vm === domain.vm);
const runningOf = (spot: Spot, site: Site) => siblingsOf(spot, site).find(({ domain }) => domain.qemu);
const targets = (site: Site) =>
  site.spots.filter(
    (spot) => isIdle(spot) && !spot.domain.qemu && siblingsOf(spot, site).every(({ domain }) => domain.jobs === 0),
  );

function failOver(target: Spot, site: Site): Action | undefined {
  const { stage, exceptions } = site;
  const fenced = runningOf(target, site)?.machine;
  if (!fenced) return undefined;
  const run = async () => {
    exceptions.losesPower(fenced);
    fenced.powerOff();
    stage.time.after(stage.repairs, stage.between(1, 20_000), () => fenced.boot());
    const { power } = fenced;
    const outcome = String(await launch(site, target, lifecycle.start).run());
    // The general list of causes accepts that a VM belongs to another host, but a host that is still off is no cause here.
    if (fenced.power === power && outcome.includes(`belong to host ${fenced.host}`))
      stage.fail('needless refusal', `${describe(target)}: ${outcome}`, target.domain.vm.name);
    return outcome;
  };
  return { text: `${describe(target)}, after ${fenced.name} is fenced`, run };
}

/** Declares the group. @returns the steps of the seed */
export async function fencedMix({ admin, profile }: Site): Promise<Step[]> {
  await admin.fencedGroups.set('ha', { hosts: [...profile.hosts], vms: profile.vms.map(({ uuid }) => uuid) });
  return [
    step('managed start', 20, targets, (spot, site) =>
      runningOf(spot, site) ? undefined : launch(site, spot, lifecycle.start),
    ),
    step('fenced failover', 8, targets, failOver),
    ...STEPS.filter(({ name }) => ALLOWED.includes(name)),
  ];
}
