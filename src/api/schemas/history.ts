import type { Static } from 'typebox';
import { nullable } from '../schema.ts';
import * as Type from 'typebox';
import { EVENT_TYPES } from './events.ts';

// The audit log, and the history of addresses and VMs.

const Time = Type.String({ format: 'date-time', description: 'RFC 3339, UTC' });

const auditFields = {
  id: Type.String(),
  timestamp: Time,
  action: Type.String({
    description: EVENT_TYPES.join(', '),
  }),
  resource: Type.String({
    description: 'the address, range, network, token, tenant, user, webhook, plan, provider, proposal, policy, or node',
  }),
  user: Type.String(),
  request_id: Type.String(),
} as const;
export const AuditEntry = Type.Object({ ...auditFields, details: Type.Record(Type.String(), Type.Unknown()) });
export type AuditEntry = Static<typeof AuditEntry>;
const Details = Type.Union([Type.String(), Type.Record(Type.String(), Type.Unknown())], {
  description: 'text, such as: Allocated 192.168.1.10 to web-server-01; with ?details=object, an object',
});
export const ListedAuditEntry = Type.Object({ ...auditFields, details: Details });
export const AuditList = Type.Array(ListedAuditEntry);

export const Tenure = Type.Object({
  network_id: Type.String(),
  vrf: Type.String(),
  ip: Type.String(),
  end_ip: Type.Optional(Type.String()),
  vm_id: nullable(Type.String()),
  nic: Type.String(),
  hostname: Type.String(),
  mac: nullable(Type.String()),
  host: Type.Optional(Type.String({ description: 'the last hypervisor, or the first if another owner took over' })),
  from: Time,
  until: nullable(Time, 'null if still allocated'),
  reason: nullable(
    Type.String(),
    'why it ended: released, expired, reconciled, outdated (after a loss), renumbered, adopted, network_removed, or moved (to another VRF, with its network)',
  ),
  allocated_by: nullable(Type.String()),
  released_by: nullable(Type.String()),
});
export type Tenure = Static<typeof Tenure>;
export const TenureList = Type.Array(Tenure);
