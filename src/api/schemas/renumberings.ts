import type { Static } from 'typebox';
import * as Type from 'typebox';
import { literals, nullable, VmId } from '../schema.ts';

// Renumberings, which move all VMs of a network into another network.

const Time = Type.String({ format: 'date-time', description: 'RFC 3339, UTC' });
const ReleaseAt = Type.Optional(
  nullable(Type.String({ maxLength: 40, description: 'a future RFC 3339 time with an offset, or a future date' })),
);
const STEERED = [Type.Literal('running'), Type.Literal('paused')] as const;

export const RenumberingRequest = Type.Object(
  {
    to: Type.String({ minLength: 1, maxLength: 128, description: 'the id, name, or CIDR of the new network' }),
    release_at: ReleaseAt,
  },
  { description: 'a JSON object such as {"to":"10.2.0.0/24"}' },
);
export type RenumberingRequest = Static<typeof RenumberingRequest>;

export const RenumberingChange = Type.Object(
  { status: Type.Optional(Type.Union([...STEERED], { description: 'running or paused' })), release_at: ReleaseAt },
  { description: 'a JSON object such as {"status":"paused"}' },
);
export type RenumberingChange = Static<typeof RenumberingChange>;

export const ConfirmRequest = Type.Object(
  { vm_ids: Type.Array(VmId, { minItems: 1, maxItems: 100, description: 'a list of 1 to 100 VM IDs' }) },
  { description: 'a JSON object such as {"vm_ids":["vm-1"]}' },
);

export const Renumbering = Type.Object({
  network_id: Type.String({ description: 'the old network' }),
  cidr: Type.String(),
  to_network_id: Type.String({ description: 'the new network' }),
  to_cidr: nullable(Type.String(), 'null if the new network has been deleted'),
  vrf: Type.String(),
  status: Type.Union([...STEERED, Type.Literal('aborting'), Type.Literal('aborted'), Type.Literal('completed')]),
  waiting: Type.Integer({ description: 'old addresses whose VM has no new address yet' }),
  both: Type.Integer({ description: 'old addresses whose VM also has a new address' }),
  manual: Type.Integer({
    description: 'old addresses that cannot be moved, such as floating ones; an operator must release them',
  }),
  moved: Type.Integer({ description: 'old addresses that were released after a confirmation or at release_at' }),
  problem: nullable(Type.String(), 'why a VM is still waiting'),
  release_at: nullable(Time, 'when old addresses are released without a confirmation; null: never'),
  created_at: Time,
  updated_at: Time,
});
export type Renumbering = Static<typeof Renumbering>;
export const RenumberingList = Type.Array(Renumbering);

export const RenumberedAddress = Type.Object({
  vm_id: Type.String(),
  nic: Type.String(),
  hostname: Type.String(),
  stage: literals(['waiting', 'both', 'manual']),
  old_ip: Type.String(),
  new_ip: nullable(Type.String(), 'null if the VM has no new address'),
});
export type RenumberedAddress = Static<typeof RenumberedAddress>;
export const RenumberedAddressList = Type.Array(RenumberedAddress);
