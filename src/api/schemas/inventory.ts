import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Vrf } from './networks.ts';

/** The limits of an inventory, which make it fit into a host's report. */
export const INVENTORY_LIMITS = { guests: 3000, bytes: 750_000, name: 255, problem: 1000 } as const;

const StaticAddress = Type.Object(
  {
    vrf: Vrf,
    ip: Type.String({ maxLength: 64, description: 'an IP address' }),
    mac: Type.String({ pattern: '^[0-9a-f]{2}(?::[0-9a-f]{2}){5}$', description: 'a MAC address in lower case' }),
    dormant: Type.Optional(
      Type.Boolean({ description: 'true or false; true if only a snapshot or an unfinished change has it' }),
    ),
  },
  { description: 'a JSON object with vrf, ip, and mac' },
);

export const ConfiguredGuest = Type.Object(
  {
    vm_id: Type.String({ maxLength: 255, description: 'the ID of a VM' }),
    vmid: Type.String({ pattern: '^[0-9]{1,10}$', description: 'its number in Proxmox' }),
    kind: Type.Enum(['VM', 'container'], { description: 'VM or container' }),
    name: Type.String({ maxLength: INVENTORY_LIMITS.name, description: 'its name in Proxmox' }),
    host: Type.String({ maxLength: 255, description: 'the host that has its configuration' }),
    addresses: Type.Optional(
      // An agent need not check `maxItems`, because an inventory reaches its size limit in bytes first.
      Type.Array(StaticAddress, {
        maxItems: 20_000,
        description: 'a list of at most 20,000 static addresses, which no other guest gets',
      }),
    ),
    left_out: Type.Optional(Type.Enum(['ignored', 'no_hookscript'], { description: 'ignored or no_hookscript' })),
    skipped: Type.Optional(
      Type.Enum(['template', 'other_link', 'no_request'], { description: 'template, other_link, or no_request' }),
    ),
    problem: Type.Optional(
      Type.String({ maxLength: INVENTORY_LIMITS.problem, description: 'why it is not served, with the remedy' }),
    ),
    problem_kind: Type.Optional(
      Type.Enum(['unserved', 'stopped_copy'], {
        description: "unserved, or stopped_copy if the guest has another's UUID or MAC, but does not run",
      }),
    ),
  },
  { description: 'a JSON object with vm_id, vmid, kind, name, and host' },
);
export type ConfiguredGuest = Static<typeof ConfiguredGuest>;
