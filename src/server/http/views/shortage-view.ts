import type { Summary } from '../../../api/schemas/summary.ts';
import { NEARLY_FULL } from '../../../api/wording/percent.ts';
import type { Network } from '../../../features/ipam/networks/networks.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { type AddressShortage, shortageSubjectOf, type Shortages } from '../../../features/ipam/reports/shortages.ts';

const MAX_FULL = 10;
const MAX_NEARLY_FULL = 3;

/** Counts the full and nearly full networks and pools, and describes the first few of each. */
export async function viewShortages(
  shortages: Shortages,
  scope: Scope,
  networks: readonly Network[],
): Promise<NonNullable<Summary['shortages']>> {
  const all = await shortages.find(scope, networks, NEARLY_FULL);

  const viewFull = async (full: readonly AddressShortage[]) => {
    const findings = await shortages.describe(scope, full.slice(0, MAX_FULL));
    const first = findings.map(({ objects, problem, remedy, command }) => ({
      network_id: objects[0]?.id ?? '',
      problem,
      remedy,
      command,
    }));
    return { count: full.length, first };
  };

  const nearlyFull = all.filter(({ exhaustion }) => !exhaustion);
  return {
    full_networks: await viewFull(all.filter(({ exhaustion, pool }) => exhaustion && !pool)),
    full_pools: await viewFull(all.filter(({ pool }) => pool)),
    nearly_full_networks: {
      count: nearlyFull.length,
      first: nearlyFull.slice(0, MAX_NEARLY_FULL).map(({ network, isOutsidePools }) => ({
        network_id: network.id,
        title: `${shortageSubjectOf(network)}${isOutsidePools ? ' outside its pools' : ''}`,
      })),
    },
  };
}
