// What Proxmox says about the calls that ippool uses, noted by hand from its API viewer
// (https://pve.proxmox.com/pve-docs/api-viewer/), which no package has. The fake checks each request and response against it.
import * as Type from 'typebox';
import type { TProperties, TSchema } from 'typebox';

export interface Call {
  readonly path: RegExp;
  /** Proxmox refuses a parameter that it does not know. */
  readonly parameters: TSchema;
  readonly returns: TSchema;
}

const Text = Type.Optional(Type.String());
const Flag = Type.Optional(Type.Enum(['0', '1']));
const exactly = (members: TProperties) => Type.Object(members, { additionalProperties: false });
const RUNNING = exactly({ running: Flag, pending: Flag });

export const CALLS = {
  permissions: {
    path: /^\/access\/permissions$/,
    parameters: exactly({ path: Text, userid: Text }),
    returns: Type.Record(Type.String(), Type.Record(Type.String(), Type.Enum([0, 1]))),
  },
  resources: {
    path: /^\/cluster\/resources$/,
    parameters: exactly({ type: Type.Optional(Type.Enum(['vm', 'storage', 'node', 'sdn'])) }),
    returns: Type.Array(
      exactly({
        ...{ id: Type.String(), type: Type.Enum(['node', 'storage', 'pool', 'qemu', 'lxc', 'openvz', 'sdn']) },
        ...{ status: Text, node: Text, name: Text, tags: Text },
        ...{ vmid: Type.Optional(Type.Integer({ minimum: 100 })), template: Type.Optional(Type.Enum([0, 1])) },
      }),
    ),
  },
  vnets: {
    path: /^\/cluster\/sdn\/vnets$/,
    parameters: RUNNING,
    returns: Type.Array(exactly({ type: Type.Literal('vnet'), vnet: Type.String(), zone: Text, alias: Text })),
  },
  subnets: {
    path: /^\/cluster\/sdn\/vnets\/([a-z][a-z0-9]{1,7})\/subnets$/i,
    parameters: RUNNING,
    // The viewer lists no members. These are the ones that pve-network returns.
    returns: Type.Array(
      exactly({
        ...{
          type: Type.Literal('subnet'),
          subnet: Type.String(),
          id: Type.String(),
          vnet: Type.String(),
          zone: Type.String(),
        },
        ...{ cidr: Type.String(), network: Type.String(), mask: Type.String(), gateway: Text },
      }),
    ),
  },
  config: {
    path: /^\/nodes\/([^/]+)\/(qemu|lxc)\/(\d+)\/config$/,
    parameters: exactly({ current: Flag, snapshot: Text }),
    returns: Type.Object({ digest: Type.String() }),
  },
} satisfies Record<string, Call>;
