import type { Network } from '../../core/pool/network/network.ts';
import { AllocationCheck } from './allocations.ts';
import type { CheckFinding, RuleName } from './finding.ts';
import { checkDisputes } from './networks.ts';

/** Yields the findings of a network that have the severity `error`. They come from indexes, so this reads few allocations. */
export function* errorsIn(
  network: Network,
  isOn: (rule: RuleName) => boolean,
  macs = network.sharedMacs,
): Generator<CheckFinding, void, void> {
  if (network.reservations.size > 0 && isOn('disputed_address')) yield* checkDisputes(network);
  for (const mac of macs) {
    if (!isOn('duplicate_mac')) return;
    const finding = new AllocationCheck(network).ofMac(mac);
    if (finding) yield finding;
  }
}
