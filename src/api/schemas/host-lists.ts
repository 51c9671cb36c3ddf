import type { Static } from 'typebox';
import * as Type from 'typebox';
import { VRF_RULE } from '../../base/net/vrf.ts';
import { HOST_RULE, nullable } from '../schema.ts';
import { Vrf } from './networks.ts';

// The lists of VMs and the offers that hosts send, to release leaked addresses and to bring back lost ones.

const Time = Type.String({ format: 'date-time', description: 'RFC 3339, UTC' });
const HOST_PATTERN = '^[!-~]{1,255}$';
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
    // Any other value is ignored, as it is in every further field.
    running: Type.Optional(Type.Union([Type.Boolean(), Type.Unknown()], { description: 'true if the guest runs now' })),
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
        pattern: HOST_PATTERN,
        description: `the host whose VMs are compared, except those that are migrating: ${HOST_RULE}`,
      }),
    ),
    allow_empty: Type.Optional(
      Type.Boolean({ description: "true or false; with host or a host's token, true accepts an empty list" }),
    ),
    complete: Type.Optional(
      Type.Boolean({
        description:
          "true or false; with host or a host's token, true accepts a list that lacks most VMs, and skips the VMs of an agent",
      }),
    ),
    spare_most: Type.Optional(
      Type.Boolean({
        description: "true or false; with complete, true releases nothing while most of the host's VMs are missing",
      }),
    ),
    live: Type.Array(
      Type.Union([ListedId, LiveVm, Type.Array(LiveVm, { maxItems: 200_000 })], {
        description: 'an ID, or an object with vm_id and ip',
      }),
      {
        maxItems: 200_000,
        description:
          'a list of the vm_id of every existing VM, at most 200000; with complete, an entry may be an object with vm_id and ip, such as the response to an allocation, and with "running":true if its guest runs',
      },
    ),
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
const VmAtAddress = Type.Object(VM_AT_ADDRESS);
const NotRestored = Type.Object({ ...VM_AT_ADDRESS, code: Type.String(), reason: Type.String() });
const Conflict = Type.Object({
  ...VM_AT_ADDRESS,
  vrf: Type.String(),
  owner: Type.Optional(Type.String({ description: 'the VM that has the allocation, if the caller may see it' })),
  owner_host: Type.Optional(Type.String()),
  problem: Type.String(),
  remedy: Type.String(),
});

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
      description: 'the allocations that were skipped because an agent, vm-run.sh, CNI, or OVN releases them',
    }),
  ),
  restored: Type.Optional(
    Type.Array(VmAtAddress, {
      description: 'with complete: the listed addresses that were brought back, or would be without dry_run',
    }),
  ),
  not_restored: Type.Optional(
    Type.Array(NotRestored, {
      description: 'with complete: the listed addresses that could not be brought back, each with an error code',
    }),
  ),
  conflicts: Type.Optional(
    Type.Array(Conflict, {
      description: 'with complete: the listed addresses that are allocated to another owner, or that run on two hosts',
    }),
  ),
  moved: Type.Optional(
    Type.Array(VmAtAddress, { description: 'the running guests that are now recorded for this host' }),
  ),
  spared: Type.Optional(
    Type.Array(VmAtAddress, {
      description: 'the VMs that this list lacks, but another host lists or is recorded to have',
    }),
  ),
  totals: Type.Optional(
    Type.Object(
      { not_restored: Type.Integer(), conflicts: Type.Integer(), spared: Type.Integer() },
      { description: 'the full lengths, if one of these lists was cut at 1000 items' },
    ),
  ),
  without_address: Type.Optional(
    Type.Array(Type.String(), { description: 'with complete: the listed VMs that have no address' }),
  ),
  unlisted_hosts: Type.Optional(
    Type.Array(Type.String(), {
      description: 'without host: the hosts that were skipped, because none of their VMs is in live',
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

export const OfferRequest = Type.Object(
  {
    host: Type.Optional(
      Type.String({
        pattern: HOST_PATTERN,
        description: `the host of the VMs, required unless the token is a host's: ${HOST_RULE}`,
      }),
    ),
    complete: Type.Optional(
      Type.Boolean({
        description: "true or false; true says that these are all of the host's responses, which ends the wait for it",
      }),
    ),
    allocations: Type.Array(Type.Union([LiveVm, Type.Unknown()]), {
      maxItems: 200_000,
      description:
        'a list of at most 200000 saved responses of /ip/allocate, /allocations, or /allocations/bulk; other items are skipped',
    }),
  },
  { description: 'a JSON object with host and allocations' },
);
export type OfferRequest = Static<typeof OfferRequest>;

export const OfferResponse = Type.Object({
  not_heard: Type.Optional(
    Type.String({ description: 'with complete: why the offer does not end the wait for its host' }),
  ),
  restored: Type.Array(VmAtAddress),
  not_restored: Type.Array(NotRestored),
  conflicts: Type.Array(Conflict),
  totals: ReconcileResponse.properties.totals,
  ended: Type.Optional(
    Type.Array(Type.Object({ vm_id: Type.String(), allocated_at: Type.Optional(Time) }), {
      description: 'the offered allocations of the VMs that have given up all of them: delete their saved responses',
    }),
  ),
  messages: Type.Optional(
    Type.Array(Type.Object({ ...VM_AT_ADDRESS, owner: Conflict.properties.owner, text: Type.String() }), {
      description: 'conflicts and not_restored, worded for the user; here and in ended, UUIDs are in lower case',
    }),
  ),
});
export type OfferResponse = Static<typeof OfferResponse>;
