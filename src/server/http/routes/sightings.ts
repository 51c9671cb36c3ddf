import { addressField, macField } from '../../../api/validation/fields.ts';
import type { SIGHTING_OPERATIONS } from '../../../api/operations/hosts.ts';
import type { Device, SightingChecks } from '../../../api/schemas/sightings.ts';
import { formatAddress } from '../../../base/net/address.ts';
import type { UseCases } from '../../use-cases.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { agentOf } from '../requests/agent-headers.ts';
import { respondJson } from '../respond.ts';

/** The handler of agents' reports about the devices that they see on their segments. */
export function sightingHandlers({
  hosts,
  sightingReports,
}: Pick<UseCases, 'hosts' | 'sightingReports'>): Handlers<typeof SIGHTING_OPERATIONS> {
  return {
    'POST /api/v1/hosts/{host}/sightings': async (
      ctx,
      { params: { host }, body: { seen = [], gone = [], guests = [] } },
    ) => {
      const scope = scopeOf(ctx);
      const networks = await hosts.servedBy(scope, agentOf(ctx, host));
      const check = await sightingReports.record(scope, host, networks, {
        seen: seen.map((each, index) => canonical(`seen[${index}]`, each)),
        gone: gone.map((each, index) => canonical(`gone[${index}]`, each)),
        guests: guests.map(({ vrf, mac }, index) => ({ vrf, mac: macField(`guests[${index}].mac`, mac) })),
      });
      respondJson(ctx, 200, { check } satisfies SightingChecks);
    },
  };
}

function canonical<T extends Device>(field: string, device: T): T {
  const { family, value } = addressField(`${field}.ip`, device.ip);
  return { ...device, ip: formatAddress(family, value), mac: macField(`${field}.mac`, device.mac) };
}
