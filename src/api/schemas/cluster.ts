import type { Static } from 'typebox';
import * as Type from 'typebox';

// The members of a cluster. The fields follow go-ipam's code and documentation, with some additions.

const NODE_RULE = 'a node ID: a positive integer, or 1 to 64 letters, digits, and _ - .';
export const NodeId = Type.Union(
  [Type.Integer({ minimum: 1, maximum: Number.MAX_SAFE_INTEGER }), Type.String({ pattern: '^[\\w.-]{1,64}$' })],
  { description: NODE_RULE, examples: [4] },
);

/** Matches a port from 1 to 65535. etcd accepts other numbers too, and then has a member that no other member can reach. */
const PORT = '(?:[1-9]\\d{0,3}|[1-5]\\d{4}|6[0-4]\\d{3}|65[0-4]\\d{2}|655[0-2]\\d|6553[0-5])';
const AddressText = Type.String({
  pattern: `^(?:[\\w.-]{1,253}|\\[[0-9A-Fa-f:.]{2,45}\\]):${PORT}$`,
  description: 'host:port at which the other members reach this one, such as node4.example.com:5004',
  examples: ['node4.example.com:5004'],
});

export const NodeRequest = Type.Object(
  { node_id: NodeId, addr: AddressText },
  { description: 'a JSON object such as {"node_id":4,"addr":"node4.example.com:5004"}' },
);
export type NodeRequest = Static<typeof NodeRequest>;

const NodeName = Type.Union([Type.Integer(), Type.String()]);
const Unknown = { description: 'null if unknown' } as const;
const Count = Type.Union([Type.Integer(), Type.Null()], Unknown);

const ClusterMember = Type.Object({
  node_id: NodeName,
  member_id: Type.String({ description: 'the id of the member in etcd' }),
  raft_addr: Type.String(),
  role: Type.Union([Type.Literal('leader'), Type.Literal('follower'), Type.Literal('learner')]),
  is_leader: Type.Boolean(),
  responds: Type.Boolean({ description: 'whether the member responds; false within 3 s after its process is killed' }),
  healthy: Type.Boolean({ description: 'whether the member responds, has a leader, and has no alarm' }),
  cannot_reach: Type.Optional(
    Type.Array(NodeName, {
      description:
        "the running nodes that this member's node did not reach a few seconds ago; empty for the answering node",
    }),
  ),
  version: Type.Union([Type.String(), Type.Null()], Unknown),
  raft_index: Count,
  applied_index: Count,
  lag: Type.Union([Type.Integer(), Type.Null()], {
    description: 'the number of committed entries that this member has not yet applied; null if unknown',
  }),
  db_size_bytes: Count,
  db_in_use_bytes: Count,
  db_quota_bytes: Count,
  db_nearly_full: Type.Boolean({
    description: 'whether the database has reached 80% of its quota; at 100%, changes are rejected',
  }),
  alarms: Type.Array(Type.String(), { description: 'such as NOSPACE' }),
});

const ClusterClient = Type.Object({
  node_id: NodeName,
  api_url: Type.String(),
  version: Type.String(),
  time: Type.String({ format: 'date-time', description: "the node's clock at its last report, a few seconds ago" }),
});

export const LostQuorum = Type.Object(
  {
    reached: Type.Integer({ description: 'the number of voting nodes that this node reaches, including itself' }),
    total: Type.Integer({ description: 'the number of voting nodes' }),
    node: Type.Optional(Type.String({ description: 'this node; absent unless the caller was verified' })),
    missing: Type.Optional(
      Type.Array(Type.String(), { description: 'the nodes that it does not reach; absent like `node`' }),
    ),
  },
  { description: 'present while a node that runs its own etcd member reaches no majority of the nodes' },
);
export type LostQuorum = Static<typeof LostQuorum>;

export const ClusterStatus = Type.Object({
  cluster_id: NodeName,
  node_id: NodeName,
  role: Type.Union([
    Type.Literal('leader'),
    Type.Literal('follower'),
    Type.Literal('learner'),
    Type.Literal('client', { description: 'this node runs no etcd member' }),
  ]),
  has_leader: Type.Boolean(),
  lost_quorum: Type.Optional(LostQuorum),
  leader_id: Type.Union([Type.Integer(), Type.String()], { description: '0 if there is no known leader' }),
  term: Type.Integer(),
  commit_index: Type.Integer(),
  config_change_id: Type.Integer({ description: 'changes whenever the members change' }),
  nodes: Type.Array(Type.Object({ node_id: NodeName, raft_addr: Type.String(), is_leader: Type.Boolean() })),
  members: Type.Array(ClusterMember),
  clients: Type.Array(ClusterClient, { description: 'the API nodes that respond' }),
});
export type ClusterStatus = Static<typeof ClusterStatus>;

export const ServiceNodes = Type.Object({
  nodes: Type.Array(
    Type.Object({
      name: Type.String({
        description:
          'the node ID; empty for a single server, and for a token that is limited to a tenant or to networks',
      }),
      urls: Type.Array(Type.String(), { description: 'the URLs to try, in this order; empty if the node is down' }),
      is_self: Type.Boolean({ description: 'whether this node has answered' }),
    }),
    { description: 'empty if the caller uses a proxy or a load balancer' },
  ),
  is_complete: Type.Boolean({ description: 'whether nodes that are down are listed too' }),
});
export type ServiceNodes = Static<typeof ServiceNodes>;
