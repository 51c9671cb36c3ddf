import type { Static } from 'typebox';
import * as Type from 'typebox';
import { nullable, VmId } from '../schema.ts';
import { Vrf } from './networks.ts';

/** How many MACs and how many addresses a report may list. */
export const MAX_LISTED = 64;

const Address = Type.Object(
  { vrf: Vrf, ip: Type.String({ maxLength: 64, description: 'an IP address' }) },
  { description: 'a JSON object with vrf and ip' },
);

export const ForcedStartReport = Type.Object(
  {
    vm_id: VmId,
    hostname: Type.Optional(Type.String({ maxLength: 255, description: 'the host name of the VM' })),
    macs: Type.Array(Type.String({ maxLength: 64, description: 'a MAC address' }), {
      maxItems: MAX_LISTED,
      description: `a list of at most ${MAX_LISTED} MACs`,
    }),
    addresses: Type.Array(Address, {
      maxItems: MAX_LISTED,
      description: `a list of at most ${MAX_LISTED} addresses that the guest may use`,
    }),
    age: Type.Optional(
      Type.Number({
        minimum: 0,
        description: 'the seconds since the start; omit it to check for conflicts and record nothing',
      }),
    ),
  },
  { description: 'a JSON object with vm_id, macs, and addresses' },
);
export type ForcedStartReport = Static<typeof ForcedStartReport>;

export const ForcedStartConflicts = Type.Object({
  disputed: Type.Array(Type.String(), { description: 'the reported addresses that belong to another owner' }),
  other_host: nullable(Type.String(), 'the host of the VM, if that is another one'),
});
export type ForcedStartConflicts = Static<typeof ForcedStartConflicts>;
