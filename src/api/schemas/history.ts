import type { Static } from 'typebox';
import * as Type from 'typebox';
import { EVENT_TYPES } from './events.ts';
import { VRF_RULE } from '../../base/net/vrf.ts';
import { HOST_RULE, nullable } from '../schema.ts';
import { Vrf } from './networks.ts';

// The audit log, the history of addresses and VMs, and the reclaiming of addresses of deleted VMs.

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
  vm_id: Type.Union([Type.String(), Type.Null()]),
  nic: Type.String(),
  hostname: Type.String(),
  mac: Type.Union([Type.String(), Type.Null()]),
  from: Time,
  until: Type.Union([Time, Type.Null()], { description: 'null if still allocated' }),
  reason: Type.Union([Type.String(), Type.Null()], {
    description:
      'why it ended: released, expired, reconciled, renumbered, adopted, network_removed, or moved (to another VRF, with its network)',
  }),
  allocated_by: Type.Union([Type.String(), Type.Null()]),
  released_by: Type.Union([Type.String(), Type.Null()]),
});
export type Tenure = Static<typeof Tenure>;
export const TenureList = Type.Array(Tenure);

const ListedId = Type.String({ minLength: 1, maxLength: 128 });
const hint = (description: string) => Type.Optional(Type.String({ maxLength: 128, description }));
const LISTED = {
  vm_id: nullable(ListedId, 'the ID of a VM; an entry with null is skipped'),
  ip: Type.String({ maxLength: 64, description: 'an address that the VM has' }),
  nic: hint("the name of the VM's NIC"),
  vrf: hint("the name of the address's VRF"),
  allocated_at: hint('the time of the allocation, in RFC 3339'),
} as const;
const AS_RETURNED = 'further fields, such as mac and hostname, are as in the response to the allocation';

export const LiveAddress = Type.Object(LISTED, { additionalProperties: true, description: AS_RETURNED });
export const LiveVm = Type.Object(
  {
    ...LISTED,
    addresses: Type.Optional(
      Type.Array(LiveAddress, { maxItems: 1000, description: 'a list of at most 1000 objects with vm_id and ip' }),
    ),
  },
  { additionalProperties: true, description: AS_RETURNED },
);
export type LiveVm = Static<typeof LiveVm>;

export const ReconcileRequest = Type.Object(
  {
    network: Type.Optional(
      Type.Union([Type.String({ minLength: 1, maxLength: 64 }), Type.Null()], {
        description: 'the id, name, or CIDR of a network',
      }),
    ),
    vrf: Type.Optional(Type.Union([Vrf, Type.Null()], { description: `the name of a VRF: ${VRF_RULE}` })),
    scope: Type.Optional(
      Type.Union(
        [
          Type.Object({
            vm_id_prefix: Type.Optional(
              Type.String({ minLength: 1, maxLength: 128, description: 'a non-empty string' }),
            ),
            tag: Type.Optional(Type.String({ minLength: 1, maxLength: 64, description: 'a non-empty string' })),
          }),
          Type.Null(),
        ],
        { description: 'an object with vm_id_prefix, tag, or both' },
      ),
    ),
    host: Type.Optional(
      Type.String({
        pattern: '^[!-~]{1,255}$',
        description: `the host whose VMs are compared, except those that are migrating: ${HOST_RULE}`,
      }),
    ),
    allow_empty: Type.Optional(
      Type.Boolean({ description: "true or false; with host or a host's token, true accepts an empty list" }),
    ),
    complete: Type.Optional(
      Type.Boolean({
        description:
          "true or false; with host or a host's token, true accepts a list that is empty or lacks most VMs, and skips the VMs of an agent, vm-run.sh, CNI, and OVN",
      }),
    ),
    live: Type.Array(Type.Union([ListedId, LiveVm], { description: 'an ID, or an object with vm_id and ip' }), {
      maxItems: 200_000,
      description:
        'a list of the vm_id of every existing VM, at most 200000; with complete, an entry may be an object with vm_id and ip, such as the response to an allocation',
    }),
    grace_seconds: Type.Optional(
      Type.Integer({ minimum: 0, maximum: 31_536_000, description: 'a whole number of seconds; default 600' }),
    ),
    dry_run: Type.Optional(Type.Boolean({ description: 'true or false; default true' })),
    force: Type.Optional(Type.Boolean({ description: 'true or false; default false' })),
  },
  {
    description: 'a JSON object such as {"host":"hv7","live":["vm-1"],"grace_seconds":600,"dry_run":true}',
  },
);
export type ReconcileRequest = Static<typeof ReconcileRequest>;

const VM_AT_ADDRESS = { vm_id: Type.String(), ip: Type.String() } as const;

export const ReconcileResponse = Type.Object({
  dry_run: Type.Boolean(),
  checked: Type.Integer({ description: 'number of allocations in the scope' }),
  missing: Type.Array(
    Type.Object({
      id: Type.String(),
      network_id: Type.String(),
      vrf: Type.String(),
      ip: Type.String(),
      vm_id: Type.String(),
      nic: Type.String(),
      missing_since: Time,
      due: Type.Boolean({
        description:
          'whether the allocation can be released, because it was first reported missing at least grace_seconds ago',
      }),
      released: Type.Boolean(),
    }),
  ),
  released: Type.Integer(),
  without_host: Type.Optional(
    Type.Integer({
      description: "with host: the allocations that were skipped because they name no host; absent for a host's token",
    }),
  ),
  skipped: Type.Optional(
    Type.Integer({
      description:
        'with complete: the allocations that were skipped because an agent, vm-run.sh, CNI, or OVN releases them',
    }),
  ),
  restored: Type.Optional(
    Type.Array(Type.Object(VM_AT_ADDRESS), {
      description: 'with complete: the listed addresses that were brought back, or would be without dry_run',
    }),
  ),
  not_restored: Type.Optional(
    Type.Array(Type.Object({ ...VM_AT_ADDRESS, code: Type.String(), reason: Type.String() }), {
      description: 'with complete: the listed addresses that could not be brought back, each with an error code',
    }),
  ),
  conflicts: Type.Optional(
    Type.Array(
      Type.Object({
        ...VM_AT_ADDRESS,
        vrf: Type.String(),
        owner: Type.Optional(Type.String({ description: 'the VM that has the allocation, if the caller may see it' })),
        owner_host: Type.Optional(Type.String()),
        problem: Type.String(),
        remedy: Type.String(),
      }),
      { description: 'with complete: the listed addresses that are allocated to another owner' },
    ),
  ),
  without_address: Type.Optional(
    Type.Array(Type.String(), { description: 'with complete: the listed VMs that have no address' }),
  ),
  unlisted_hosts: Type.Optional(
    Type.Array(Type.String(), {
      description: 'without host: the hosts that have missing VMs, and none that is in live',
    }),
  ),
  unsafe: Type.Optional(
    Type.String({
      description: 'only in a dry run: why applying this list would be refused; in that case, the run marked nothing',
    }),
  ),
  warnings: Type.Optional(
    Type.Array(Type.String(), { description: 'reasons to doubt that the list fits the compared allocations' }),
  ),
});
export type ReconcileResponse = Static<typeof ReconcileResponse>;
