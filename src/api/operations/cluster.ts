import { ClusterStatus, NodeRequest, ServiceNodes } from '../schemas/cluster.ts';
import { ACTOR, type Operations } from './operation.ts';
import { FLAG, path, query, TEXT } from './parameter.ts';

/** The members of a cluster. A single node responds with 404. */
export const CLUSTER_OPERATIONS = {
  '/api/v1/cluster/status': {
    get: {
      summary: 'Show the members of the cluster and their health',
      permission: 'read',
      rateClass: 'read',
      catchesUp: false, // it reads the database itself
      responses: { 200: ClusterStatus },
      errors: [400, 404, 503],
    },
  },
  '/api/v1/cluster/nodes': {
    post: {
      summary: 'Add a member; it votes once it has started and caught up',
      permission: 'admin',
      rateClass: 'network',
      parameters: [ACTOR],
      body: NodeRequest,
      responses: { 204: null },
      errors: [400, 404, 409, 413, 415, 403, 503],
    },
  },
  '/api/v1/cluster/nodes/{node}': {
    delete: {
      summary: 'Remove a member and fence its node, so that its later writes have no effect',
      permission: 'admin',
      rateClass: 'network',
      parameters: [
        path('node', 'the node_id, or the id or address of the member', TEXT),
        query('revoke_tokens', 'true also revokes the tokens that the node got when it joined', FLAG),
        ACTOR,
      ],
      responses: { 204: null },
      errors: [400, 404, 409, 403, 503],
    },
  },
} as const satisfies Operations;

/** The list from which agents and logins learn the nodes. A single server has it too. */
export const NODE_LIST_OPERATIONS = {
  '/api/v1/nodes': {
    get: {
      summary: "List the URLs of the service's nodes, for a client that switches to another node when one fails",
      permission: 'watch',
      allowsHostTokens: true,
      rateClass: 'read',
      parameters: [
        query('url', 'the URL at which the client reaches the service; default: from the Host header', TEXT),
      ],
      catchesUp: false, // it reads the database itself
      responses: { 200: ServiceNodes },
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
