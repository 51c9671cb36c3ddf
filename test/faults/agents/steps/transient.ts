// Domains without a definition. A power cut, or a stop that the agent misses, leaves no trace of them in libvirt.
import * as lifecycle from '../libvirt/lifecycle.ts';
import type { Site } from '../site.ts';
import { call } from './operator.ts';
import { type Step, step } from './step.ts';
import { isIdle, launch } from './users.ts';

/** Where a VM that runs nowhere has no definition. */
function undefinedSpots({ spots }: Site) {
  const running = spots.filter(({ domain }) => domain.qemu).map(({ domain }) => domain.vm);
  return spots.filter((spot) => isIdle(spot) && !spot.domain.isListed && !running.includes(spot.domain.vm));
}

/** Where the pool places such a VM. */
function missingSpots(site: Site) {
  return undefinedSpots(site).filter(({ machine, domain }) =>
    site.service.ledger.grantsOf(domain.vm.uuid).some(({ host }) => host === machine.host),
  );
}

export const TRANSIENT: readonly Step[] = [
  step('create a transient domain', 1, undefinedSpots, (spot, site) => launch(site, spot, lifecycle.start)),
  step('delete a missing vm', 1, missingSpots, ({ domain: { vm } }, { admin }) =>
    call(vm.name, () => admin.vms.delete(vm.uuid)),
  ),
];
