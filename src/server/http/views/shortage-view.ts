import type { Summary } from '../../../api/schemas/summary.ts';
import { NEARLY_FULL } from '../../../api/wording/percent.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Shortages } from '../../../features/ipam/reports/shortages.ts';
import type { AddressShortage } from '../../../features/checks/fill.ts';
import { shortageSubjectOf } from '../../../features/checks/shortage-words.ts';
import type { NetworkRoom } from '../../../core/pool/decide/choice/room.ts';

const MAX_FULL = 10;
const MAX_NEARLY_FULL = 3;

/** Counts the full and nearly full networks and pools, and describes the first few of each. */
export async function viewShortages(
  shortages: Shortages,
  scope: Scope,
  rooms: readonly NetworkRoom[],
): Promise<Summary['shortages']> {
  const all = await shortages.find(scope, rooms, NEARLY_FULL);

  const viewCauses = async (some: readonly AddressShortage[]) => {
    const findings = await shortages.describe(scope, some.slice(0, MAX_FULL));
    const first = findings.map(({ objects, problem, remedy, command }) => ({
      network_id: objects[0]?.id ?? '',
      problem,
      remedy,
      command,
    }));
    return { count: some.length, first };
  };

  const full = all.filter(({ room }) => room.fits === 0n);
  const others = all.filter(({ room }) => room.fits > 0n);
  const nearlyFull = others.filter(({ isMostlyAllocated }) => isMostlyAllocated);
  return {
    full_networks: await viewCauses(full.filter(({ room }) => !room.pool)),
    full_pools: await viewCauses(full.filter(({ room }) => room.pool)),
    little_room: await viewCauses(others.filter(({ isMostlyAllocated }) => !isMostlyAllocated)),
    nearly_full_networks: {
      count: nearlyFull.length,
      first: nearlyFull.slice(0, MAX_NEARLY_FULL).map(({ room: { network }, isOutsidePools }) => ({
        network_id: network.id,
        title: `${shortageSubjectOf(network)}${isOutsidePools ? ' outside its pools' : ''}`,
      })),
    },
  };
}
