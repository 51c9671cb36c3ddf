// `ippool force`, and the start that it allows.
import { describe } from '../checks.ts';
import { runForce } from '../host/hook.ts';
import * as lifecycle from '../libvirt/lifecycle.ts';
import type { Site, Spot } from '../site.ts';
import { type Action, type Step, step } from './step.ts';
import { isIdle, isStartable, launch } from './users.ts';

export function force(site: Site, spot: Spot): Action {
  const { machine, domain } = spot;
  const run = async () => {
    await runForce(machine, domain.vm.uuid);
    if (!isIdle(spot) || !isStartable(domain)) return 'overtaken';
    return launch(site, spot, lifecycle.start).run();
  };
  return { text: describe(spot), run };
}

/** Most operators first make sure that the VM runs nowhere else. */
function candidates({ spots, guests, stage }: Site): Spot[] {
  const running = stage.chance(0.8) ? guests.map(({ guest }) => guest.vm) : [];
  return spots.filter(
    (spot) => !spot.machine.isClone && isIdle(spot) && isStartable(spot.domain) && !running.includes(spot.domain.vm),
  );
}

export const FORCE: Step = step('force a start', 3, candidates, (spot, site) => force(site, spot));
