import { invalid } from '../validation/fields.ts';
import { JoinRequest, JoinSecretRequest, NewJoinSecret, OtherHosts } from '../schemas/joining.ts';
import { TOKEN_NAME } from '../schemas/tokens.ts';
import { AGENT } from './hosts.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { FLAG, type ParameterType, path, query } from './parameter.ts';

/** The name of a host is also the name of its token. */
const HOST_NAME: ParameterType<string> = {
  schema: { type: 'string', pattern: TOKEN_NAME.source },
  parse(name, text) {
    if (TOKEN_NAME.test(text)) return text;
    throw invalid(name, 'it must be 1 to 64 letters, digits, and . _ @ -, such as hv2');
  },
};

const host = path('host', 'the name of the host', HOST_NAME);

/** How a new host gets its token. {@link ../joining/join-rights.ts} lists what the join secret itself may call. */
export const JOIN_OPERATIONS = {
  '/api/v1/hosts/{host}/join-secret': {
    post: {
      summary: "Create a secret with which one machine can join within an hour; it replaces the host's earlier secret",
      permission: 'admin',
      rateClass: 'network',
      parameters: [host, ACTOR],
      body: JoinSecretRequest,
      responses: { 201: NewJoinSecret },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
    delete: {
      summary: 'Revoke the join secret of a host; setup does this as its last step',
      permission: 'admin',
      rateClass: 'network',
      parameters: [host, ACTOR],
      responses: { 204: null },
      errors: [400, 404, ...CHANGE],
    },
  },
  '/api/v1/hosts/{host}/join': {
    get: {
      summary: "For setup: list the settings of the other hosts in the join secret's networks",
      permission: 'admin',
      rateClass: 'read',
      parameters: [host],
      responses: { 200: OtherHosts },
      errors: [400, 503],
    },
    post: {
      summary: "For setup: claim the join secret for this machine, and create or replace the host's token",
      permission: 'admin',
      rateClass: 'network',
      parameters: [host, query('dry_run', 'check the request without changing anything', FLAG), ...AGENT, ACTOR],
      body: JoinRequest,
      responses: { 204: null },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
