import { mapStepwise, type Steps } from '../../base/collections/steps.ts';
import { CLUSTER_ENDPOINTS, NODE_ENDPOINTS } from '../endpoints.ts';
import type { Operation, Operations } from '../operations/operation.ts';
import { type Json, SchemaNames } from './schema-names.ts';
import { ErrorBody } from '../schema.ts';
import { NOTE_HEADER } from '../values/notes.ts';

// The OpenAPI 3.1 document, generated from the endpoint table that also validates requests.

const OPERATIONS: Operations = { ...NODE_ENDPOINTS, ...CLUSTER_ENDPOINTS };
/** The cost of describing the operations of a path; see {@link Steps}. */
const PATH = 400;

const DESCRIPTIONS: Readonly<Record<number, string>> = {
  200: 'success',
  201: 'created',
  202: 'begun',
  204: 'success, without a body',
  400: 'the request is invalid; details.field names the parameter or member',
  401: 'a token is required, and the request has no valid token',
  403: "the token's role does not permit this, or the request is cross-origin; see code",
  404: 'not found',
  405: 'the path does not support this method; see Allow',
  409: 'conflict with the current state; nothing was changed. See code and details',
  410: 'the events after this ID are no longer available; read the current state and continue from there',
  412: 'the object has changed since the client read it; nothing was changed. Read it again, and use its new ETag',
  413: 'the body is too large',
  415: 'the body is not JSON',
  500: 'internal error; search the server log for the request ID',
  503: 'temporarily unavailable: the pool is exhausted, or the service is starting or stopping; see Retry-After',
  507: 'the disk is full; nothing was changed; see Retry-After',
};

/**
 * Builds the document of the whole API.
 *
 * @param version the version of ippool
 * @param root the path at which the client reaches the service
 */
export function describeApi(version: string, root: string): Steps<object> {
  return describeOperations(OPERATIONS, new SchemaNames(), version, root);
}

interface Document extends Json {
  readonly info: Json & { readonly license: Json };
  readonly paths: Json;
  readonly components: Json & { readonly schemas: Json };
}

/** Builds an OpenAPI 3.1 document with the given operations and the schemas that they use. */
export function* describeOperations(
  operations: Operations,
  names: SchemaNames,
  version: string,
  root: string,
): Steps<Document> {
  const paths = yield* mapStepwise(Object.entries(operations), PATH, ([path, methods]) => [
    path,
    Object.fromEntries(
      Object.entries(methods).map(([method, operation]) => [method, names.refer(describe(path, method, operation))]),
    ),
  ]);
  return {
    openapi: '3.1.0',
    info: {
      title: 'ippool',
      version,
      description: 'Gives every VM its own IP address. Every response has an X-Request-Id header.',
      license: { name: 'MIT', identifier: 'MIT' },
    },
    servers: [{ url: root }],
    paths: Object.fromEntries(paths) as Json,
    components: {
      schemas: names.components,
      securitySchemes: {
        token: { type: 'http', scheme: 'bearer', description: 'an API token; required once any token exists' },
      },
    },
    security: [{}, { token: [] }],
  };
}

function describe(
  path: string,
  method: string,
  {
    summary,
    parameters = [],
    body,
    bodyType,
    isBodyOptional = false,
    responses: successes,
    contentType,
    texts,
    lines,
    isStream = false,
    hasETag,
    hasNote,
    errors,
  }: Operation,
): object {
  const responses: Record<string, object> = {};
  for (const [status, schema] of Object.entries(successes)) {
    responses[status] = response(Number(status), schema, {
      contentType,
      texts,
      lines,
      isStream,
      headers: { ...(hasETag && ETAG), ...(hasNote && NOTE) },
    });
  }

  // Only the probes and the OpenAPI documents declare no errors, and they need no token.
  const refusals = errors.length > 0 ? [401, 403] : [];
  for (const status of [...refusals, ...errors, 405, 500]) responses[status] = response(status, ErrorBody);

  return {
    operationId: `${method}${path.replaceAll(/\W+(\w?)/g, (_, letter: string) => letter.toUpperCase())}`,
    summary,
    parameters: parameters.map(({ name, in: place, description, type: { schema } }) => {
      return { name, in: place, description, schema, required: place === 'path' };
    }),
    ...(body
      ? { requestBody: { required: !isBodyOptional, content: { [bodyType ?? 'application/json']: { schema: body } } } }
      : {}),
    responses,
  };
}

interface Own {
  readonly contentType?: string | undefined;
  readonly texts?: readonly string[] | undefined;
  /** The schema of a line, if the list is also available as application/x-ndjson. */
  readonly lines?: object | undefined;
  readonly isStream?: boolean;
  readonly headers?: object;
}

function response(status: number, schema: object | null, own: Own = {}): object {
  const { contentType = 'application/json', texts = [], lines, isStream = false } = own;
  const headers = {
    'X-Request-Id': { description: 'the ID sent with the request, or a generated ID', schema: { type: 'string' } },
    ...HEADERS[status],
    ...own.headers,
  };
  const described = { description: DESCRIPTIONS[status] ?? '', headers };
  if (schema === null) return described;
  const streamed = lines && { 'application/x-ndjson': { schema: lines } };
  const live = isStream && {
    'text/event-stream': { schema: { ...text, description: 'one object in each data: field' } },
  };
  const others = Object.fromEntries(texts.map((type) => [type, { schema: text }]));
  return { ...described, content: { [contentType]: { schema }, ...others, ...streamed, ...live } };
}

const text = { type: 'string' } as const;
const ETAG: Readonly<Record<string, object>> = {
  ETag: { description: 'the version of the object; send it in If-Match to make a change conditional', schema: text },
};
const NOTE: Readonly<Record<string, object>> = {
  [NOTE_HEADER]: {
    description: 'how far the data has come; keep it instead of the notes of the request',
    schema: text,
  },
};
const HEADERS: Readonly<Record<number, object>> = {
  401: { 'WWW-Authenticate': { description: 'Bearer', schema: text } },
  200: { Link: { description: 'the next page of a list with ?limit= (RFC 8288)', schema: text } },
  405: { Allow: { description: 'the supported methods', schema: text } },
  503: { 'Retry-After': { description: 'seconds to wait before a retry', schema: text } },
  507: { 'Retry-After': { description: 'seconds to wait before a retry', schema: text } },
};
