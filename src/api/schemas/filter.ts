import type { Static } from 'typebox';
import { nullable } from '../schema.ts';
import * as Type from 'typebox';
import { Vrf } from './networks.ts';

// The port filter of agents.

/** Maximum number of findings in a report. */
export const MAX_FINDINGS = 100;

const FilterFinding = Type.Object(
  {
    vm_id: Type.String({ minLength: 1, maxLength: 255, description: 'the ID of the VM whose guest sent the packets' }),
    kind: Type.Enum(['address', 'mac', 'server'], {
      description: 'address, mac, or server (DHCP offers or router advertisements)',
    }),
    vrf: Vrf,
    mac: Type.String({ pattern: '^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$', description: 'a MAC address in lower case' }),
    ip: Type.Optional(Type.String({ maxLength: 64, description: 'an IP address' })),
    blocked: Type.Boolean({ description: 'true or false' }),
    past: Type.Optional(
      Type.Literal(true, { description: 'true if the last such packet is more than 90 seconds old' }),
    ),
  },
  { description: 'a JSON object with vm_id, kind, vrf, mac, and blocked' },
);
export type FilterFinding = Static<typeof FilterFinding>;

export const FilterReport = Type.Array(FilterFinding, {
  maxItems: MAX_FINDINGS,
  description: `a list of at most ${MAX_FINDINGS} findings of the port filter; omitted if the filter is off`,
});

export const ExplainedFindings = Type.Array(
  Type.Object({
    ...FilterFinding.properties,
    owner: Type.Optional(Type.String({ description: 'the ID of the VM that has the address or MAC' })),
    text: Type.String(),
  }),
  { description: "what the port filter has found in the last 10 minutes; absent if it is off, and for a host's token" },
);

export const VmFilter = Type.Object(
  {
    exempt: Type.Boolean(),
    addresses: Type.Array(Type.Object({ vrf: Type.String(), ip: Type.String() }), {
      description: 'those that are allocated to the VM, reserved for it, or held for it on other hosts',
    }),
  },
  { description: 'only for a host with a port filter' },
);

export const FilterExemption = Type.Object({
  vm_id: Type.String(),
  hostname: nullable(Type.String()),
});
export type FilterExemption = Static<typeof FilterExemption>;

export const FilterExemptionList = Type.Array(FilterExemption);
