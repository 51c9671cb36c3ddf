// What Proxmox says about the calls that ippool uses, noted by hand from its API viewer
// (https://pve.proxmox.com/pve-docs/api-viewer/), which no package has, and from the source of pve-network. The fake checks each request and response against it.
import * as Type from 'typebox';
import type { TProperties, TSchema } from 'typebox';

export interface Call {
  /** Default: GET. */
  readonly method?: string;
  readonly path: RegExp;
  /** Proxmox refuses a parameter that it does not know. */
  readonly parameters: TSchema;
  readonly returns: TSchema;
}

const Text = Type.Optional(Type.String());
const Flag = Type.Optional(Type.Enum(['0', '1']));
const exactly = (members: TProperties) => Type.Object(members, { additionalProperties: false });
const RUNNING = exactly({ running: Flag, pending: Flag });
const State = Type.Optional(Type.Enum(['new', 'changed', 'deleted']));
const Id = Type.String({ pattern: '^[a-zA-Z][a-zA-Z0-9]{1,7}$' });
const VNET = { zone: Text, alias: Text, tag: Type.Optional(Type.Integer()) };
const Alias = Type.Optional(Type.String({ pattern: String.raw`^[()-_.\w\s]{0,256}$` }));
const Nothing = Type.Null();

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
        id: Type.String(),
        type: Type.Enum(['node', 'storage', 'pool', 'qemu', 'lxc', 'openvz', 'sdn']),
        status: Text,
        node: Text,
        name: Text,
        tags: Text,
        vmid: Type.Optional(Type.Integer({ minimum: 100 })),
        template: Type.Optional(Type.Enum([0, 1])),
      }),
    ),
  },
  vnets: {
    path: /^\/cluster\/sdn\/vnets$/,
    parameters: RUNNING,
    returns: Type.Array(
      exactly({
        type: Type.Literal('vnet'),
        vnet: Type.String(),
        ...VNET,
        state: State,
        pending: Type.Optional(exactly(VNET)),
      }),
    ),
  },
  subnets: {
    path: /^\/cluster\/sdn\/vnets\/([a-z][a-z0-9]{1,7})\/subnets$/i,
    parameters: RUNNING,
    // The viewer lists no members. These are the ones that pve-network returns.
    returns: Type.Array(
      exactly({
        type: Type.Literal('subnet'),
        subnet: Type.String(),
        id: Type.String(),
        vnet: Type.String(),
        zone: Type.String(),
        cidr: Type.String(),
        network: Type.String(),
        mask: Type.String(),
        gateway: Text,
        state: State,
        pending: Type.Optional(exactly({ gateway: Text })),
      }),
    ),
  },
  config: {
    path: /^\/nodes\/([^/]+)\/(qemu|lxc)\/(\d+)\/config$/,
    parameters: exactly({ current: Flag, snapshot: Text }),
    returns: Type.Object({ digest: Type.String() }),
  },
  zones: {
    path: /^\/cluster\/sdn\/zones$/,
    parameters: RUNNING,
    returns: Type.Array(exactly({ zone: Id, type: Type.String(), ipam: Text, dhcp: Text, state: State })),
  },
  ipam: {
    path: /^\/cluster\/sdn\/ipams\/pve\/status$/,
    parameters: exactly({}),
    // The viewer lists no members. These are the ones that pve-network returns.
    returns: Type.Array(
      exactly({
        zone: Id,
        vnet: Id,
        subnet: Type.String(),
        ip: Type.String(),
        mac: Text,
        hostname: Text,
        vmid: Type.Optional(Type.Integer()),
        gateway: Type.Optional(Type.Literal(1)),
      }),
    ),
  },
  controllers: {
    path: /^\/cluster\/sdn\/controllers$/,
    parameters: RUNNING,
    returns: Type.Array(exactly({ controller: Type.String(), type: Type.String(), state: State })),
  },
  fabrics: {
    path: /^\/cluster\/sdn\/fabrics\/all$/,
    parameters: RUNNING,
    returns: exactly({
      fabrics: Type.Array(exactly({ id: Text, state: State })),
      nodes: Type.Array(exactly({ node_id: Text, state: State })),
    }),
  },
  content: {
    path: /^\/nodes\/([^/]+)\/sdn\/zones\/(\w+)\/content$/,
    parameters: exactly({}),
    returns: Type.Array(exactly({ vnet: Type.String(), status: Text, statusmsg: Text })),
  },
  tasks: {
    path: /^\/cluster\/tasks$/,
    parameters: exactly({}),
    returns: Type.Array(Type.Object({ upid: Type.String() })),
  },
  createVnet: {
    method: 'POST',
    path: /^\/cluster\/sdn\/vnets$/,
    parameters: exactly({
      vnet: Id,
      zone: Type.String(),
      alias: Alias,
      tag: Type.Optional(Type.String({ pattern: String.raw`^\d+$` })),
    }),
    returns: Nothing,
  },
  updateVnet: {
    method: 'PUT',
    path: /^\/cluster\/sdn\/vnets\/(\w+)$/,
    parameters: exactly({ alias: Alias }),
    returns: Nothing,
  },
  deleteVnet: { method: 'DELETE', path: /^\/cluster\/sdn\/vnets\/(\w+)$/, parameters: exactly({}), returns: Nothing },
  createSubnet: {
    method: 'POST',
    path: /^\/cluster\/sdn\/vnets\/(\w+)\/subnets$/,
    parameters: exactly({ type: Type.Literal('subnet'), subnet: Type.String(), gateway: Text }),
    returns: Nothing,
  },
  deleteSubnet: {
    method: 'DELETE',
    path: /^\/cluster\/sdn\/vnets\/(\w+)\/subnets\/([^/]+)$/,
    parameters: exactly({}),
    returns: Nothing,
  },
  apply: { method: 'PUT', path: /^\/cluster\/sdn$/, parameters: exactly({}), returns: Type.String() },
} satisfies Record<string, Call>;

/** A response that is an error. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
