import type { Static, TSchema } from 'typebox';
import { ACCOUNT_OPERATIONS } from './operations/accounts.ts';
import { ALLOCATION_OPERATIONS } from './operations/allocations.ts';
import { BACKUP_OPERATIONS } from './operations/backup.ts';
import { CHECK_OPERATIONS } from './operations/checks.ts';
import { CLUSTER_OPERATIONS, NODE_LIST_OPERATIONS } from './operations/cluster.ts';
import { DNS_OPERATIONS } from './operations/dns.ts';
import { DRIFT_OPERATIONS } from './operations/drift.ts';
import { EVENT_OPERATIONS } from './operations/events.ts';
import { EXECUTION_OPERATIONS } from './operations/execution.ts';
import { FENCED_GROUP_OPERATIONS } from './operations/fenced-groups.ts';
import { FILTER_OPERATIONS } from './operations/filter.ts';
import { HISTORY_OPERATIONS } from './operations/history.ts';
import { HOOK_OPERATIONS } from './operations/hook.ts';
import { HOST_LIST_OPERATIONS } from './operations/host-lists.ts';
import { INVITATION_OPERATIONS } from './operations/invitations.ts';
import { IP_OPERATIONS } from './operations/ip.ts';
import { CONTAINER_OPERATIONS } from './operations/containers.ts';
import { JOB_OPERATIONS } from './operations/jobs.ts';
import { JOIN_OPERATIONS } from './operations/joining.ts';
import { NETWORK_OPERATIONS } from './operations/networks.ts';
import type { Operation, Operations } from './operations/operation.ts';
import type { Parameter } from './operations/parameter.ts';
import { PLAN_OPERATIONS } from './operations/plans.ts';
import { PROPOSAL_OPERATIONS } from './operations/proposals.ts';
import { PROVIDER_OPERATIONS } from './operations/providers.ts';
import { RENUMBERING_OPERATIONS } from './operations/renumberings.ts';
import { RESHAPING_OPERATIONS } from './operations/reshaping.ts';
import { RESERVATION_OPERATIONS } from './operations/reservations.ts';
import { SEARCH_OPERATIONS } from './operations/search.ts';
import { SERVICE_OPERATIONS } from './operations/service.ts';
import { SUMMARY_OPERATIONS } from './operations/summary.ts';
import { TOKEN_OPERATIONS } from './operations/tokens.ts';
import { USAGE_OPERATIONS } from './operations/usage.ts';
import { HOST_OPERATIONS, SIGHTING_OPERATIONS } from './operations/hosts.ts';
import { VM_OPERATIONS } from './operations/vms.ts';
import { WEBHOOK_OPERATIONS } from './operations/webhooks.ts';
import { WHY_OPERATIONS } from './operations/why.ts';

/*
 * This folder defines the API as data, for the server, the client, the CLI, and the console. The files in operations/ export tables of
 * `Operation`s by path and method, and schemas/ has the schemas of their bodies. This file joins the tables, and derives types such as
 * `OperationId` and `ResultOf` from them. The router, access control, rate limits, parsing, the OpenAPI document (openapi/), and the API
 * reference all use these tables.
 *
 * validation/ checks a body against its schema, and unknown-names/ decides what happens to fields that no schema has. Both ends of a call
 * share the other folders: the limits and formats in values/, the texts in wording/, metadata/, and the secrets in joining/.
 */

/** Endpoints of every node. */
export const NODE_ENDPOINTS = {
  ...IP_OPERATIONS,
  ...HOST_LIST_OPERATIONS,
  ...HOOK_OPERATIONS,
  ...NETWORK_OPERATIONS,
  ...CONTAINER_OPERATIONS,
  ...RESHAPING_OPERATIONS,
  ...PLAN_OPERATIONS,
  ...RENUMBERING_OPERATIONS,
  ...ACCOUNT_OPERATIONS,
  ...PROVIDER_OPERATIONS,
  ...SEARCH_OPERATIONS,
  ...RESERVATION_OPERATIONS,
  ...ALLOCATION_OPERATIONS,
  ...VM_OPERATIONS,
  ...WHY_OPERATIONS,
  ...HOST_OPERATIONS,
  ...JOIN_OPERATIONS,
  ...FENCED_GROUP_OPERATIONS,
  ...FILTER_OPERATIONS,
  ...SIGHTING_OPERATIONS,
  ...HISTORY_OPERATIONS,
  ...SUMMARY_OPERATIONS,
  ...USAGE_OPERATIONS,
  ...CHECK_OPERATIONS,
  ...DRIFT_OPERATIONS,
  ...PROPOSAL_OPERATIONS,
  ...EXECUTION_OPERATIONS,
  ...JOB_OPERATIONS,
  ...DNS_OPERATIONS,
  ...EVENT_OPERATIONS,
  ...TOKEN_OPERATIONS,
  ...WEBHOOK_OPERATIONS,
  ...NODE_LIST_OPERATIONS,
  ...SERVICE_OPERATIONS,
  ...BACKUP_OPERATIONS,
} as const satisfies Operations;

/** Further endpoints of the nodes of a cluster. */
export const CLUSTER_ENDPOINTS = { ...CLUSTER_OPERATIONS, ...INVITATION_OPERATIONS } as const satisfies Operations;

/** Method and path of each operation of a table, such as `GET /api/v1/networks/{network}`. */
export type EndpointId<Table> = {
  [Path in keyof Table & string]: `${Uppercase<keyof Table[Path] & string>} ${Path}`;
}[keyof Table & string];

type OperationOf<Table, Id extends string> = Id extends `${infer Method} ${infer Path extends keyof Table & string}`
  ? Table[Path][Lowercase<Method> & keyof Table[Path]]
  : never;

/** The input of a handler: everything that the table declares, parsed and valid. */
export interface InputOf<Table, Id extends string> {
  readonly params: Readonly<ValuesOf<Extract<ParameterOf<OperationOf<Table, Id>>, { readonly in: 'path' }>>>;
  readonly query: Readonly<Partial<ValuesOf<Extract<ParameterOf<OperationOf<Table, Id>>, { readonly in: 'query' }>>>>;
  /** Undefined if the endpoint takes no body, or if the body is optional and absent. */
  readonly body: BodyOf<OperationOf<Table, Id>>;
}

type ParameterOf<Of> = Of extends { readonly parameters: readonly (infer One extends Parameter)[] } ? One : never;

type ValuesOf<One extends Parameter> = {
  [Name in One['name']]: ReturnType<Extract<One, { readonly name: Name }>['type']['parse']>;
};

type BodyOf<Of> = Of extends { readonly body: infer Schema extends TSchema }
  ? Static<Schema> | (Of extends { readonly isBodyOptional: true } ? undefined : never)
  : undefined;

export interface Endpoint {
  readonly id: string;
  /** The HTTP method, in lower case. */
  readonly method: string;
  readonly path: string;
  readonly operation: Operation;
}

/** The endpoints of a table, in its order. */
export function listEndpoints(table: Operations): Endpoint[] {
  return Object.entries(table).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      id: `${method.toUpperCase()} ${path}`,
      method,
      path,
      operation,
    })),
  );
}

/** The method and path of any operation, such as `POST /api/v1/ip/allocate`. */
export type OperationId = EndpointId<typeof NODE_ENDPOINTS> | EndpointId<typeof CLUSTER_ENDPOINTS>;

type OperationWith<Id extends OperationId> = OperationOf<typeof NODE_ENDPOINTS & typeof CLUSTER_ENDPOINTS, Id>;

/** The names of the placeholders in an operation's path, such as `network`. */
export type PathParameterOf<Id extends string> = Id extends `${string}{${infer Name}}${infer Rest}`
  ? Name | PathParameterOf<Rest>
  : never;

/** The parsed body of any successful response of an operation; undefined for a response that has none. */
export type ResultOf<Id extends OperationId> =
  OperationWith<Id> extends { readonly responses: infer Responses } ? ValueOf<Responses[keyof Responses]> : never;

/** A line of an operation's response in application/x-ndjson. */
export type LineOf<Id extends OperationId> =
  OperationWith<Id> extends { readonly lines: infer Line }
    ? ValueOf<Line>
    : OperationWith<Id> extends { readonly contentType: 'application/x-ndjson' }
      ? ResultOf<Id>
      : unknown;

/** Some responses are a plain `anyOf`, in which `Static` would lose the types of `Type.Unsafe`. */
type ValueOf<Schema> = Schema extends { readonly anyOf: readonly (infer One)[] }
  ? ValueOf<One>
  : Schema extends TSchema
    ? Static<Schema>
    : undefined;

/** Every operation, by its method and path. */
export const OPERATIONS_BY_ID = Object.fromEntries(
  listEndpoints({ ...NODE_ENDPOINTS, ...CLUSTER_ENDPOINTS }).map(({ id, operation }) => [id, operation]),
) as Readonly<Record<OperationId, Operation>>;
