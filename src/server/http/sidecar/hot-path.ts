import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { OperationId } from '../../../api/endpoints.ts';
import { vmIdField } from '../../../api/validation/fields.ts';
import { BODY_LIMIT } from '../../../api/values/limits.ts';
import { AllocateRequest, ROUTE_WORDS } from '../../../api/schema.ts';
import type { Ignored } from '../../../api/unknown-names/members.ts';
import { memberRule } from '../../../api/unknown-names/names.ts';
import { IP_OPERATIONS } from '../../../api/operations/ip.ts';
import { checker } from '../../../api/validation/validate.ts';
import { DEFAULT_NETWORK_ID } from '../../../core/pool/network/network.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { anonymous } from '../access.ts';
import { admissionTest } from '../admission.ts';
import type { AppOptions } from '../app-options.ts';
import { Caller } from '../caller.ts';
import { logFailure, traced } from '../error-handler.ts';
import { errorBody, errorHead, toPoolError } from '../errors.ts';
import { describeIgnored, withIgnored } from '../ignored-warnings.ts';
import { type Reply, SidecarCalls } from './hook-calls.ts';
import { takeVrf } from '../requests/body-vrf.ts';
import { type Body, checkedBody } from '../requests/json.ts';
import { hasPlainBody, readPlainBody, takePlainBody } from '../requests/plain-body.ts';
import { RequestIds } from '../request-id.ts';
import { JSON_TYPE } from '../respond.ts';
import { REVISION_HEADER, revisionHeaders } from '../revision.ts';
import { commonHeaderLister, sendJson } from '../send.ts';
import { WAITS, waitOf } from '../wait.ts';
import { warningOf } from '../warning.ts';

type Handler = (request: IncomingMessage, response: ServerResponse) => unknown;

/** An operation of the hot path. `reply` may add headers, but leaves the sending to {@link createResponder}. */
interface Call {
  readonly operation: OperationId;
  readonly reply: (
    request: IncomingMessage,
    caller: Caller,
    headers: OutgoingHttpHeaders,
    response: ServerResponse,
  ) => Promise<Reply & { readonly usedScope?: Scope }>;
}

const PREFIX = '/api/v1/ip/';
const ALLOCATE = '/api/v1/ip/allocate';
const RELEASE = `${PREFIX}release/`;
const VM = /^[\w.:@+~{}-]{1,128}$/;
const WORDS: ReadonlySet<string> = new Set(ROUTE_WORDS);

/**
 * A fast path for three requests under /api/v1/ip/ without a query: allocate, get, and release by VM. It avoids the cost of Koa's
 * context and router, and responds with the same bytes. All other requests take the regular path, including those of vm-hook.sh, and
 * those that admission.ts would refuse. The hot path is off while every request is logged.
 *
 * @param regular the callback of the Koa application
 */
export function hotPath(options: AppOptions, regular: Handler): Handler {
  if (options.logRequests) return regular;

  const calls = new SidecarCalls(options.useCases);
  const allocate = allocateCall(options, calls);
  const get = vmCall('GET /api/v1/ip/{vm_id}', PREFIX, (scope, vmId) => calls.get(scope, vmId));
  const release = vmCall('DELETE /api/v1/ip/release/{vm_id}', RELEASE, (scope, vmId) => calls.release(scope, vmId));

  const callOf = ({ method, url = '', headers }: IncomingMessage): Call | undefined => {
    if (method === 'POST') return url === ALLOCATE && hasPlainBody(headers, BODY_LIMIT) ? allocate : undefined;
    if (hasBody(headers) || !url.startsWith(PREFIX)) return undefined;
    if (method === 'GET') return isVm(url.slice(PREFIX.length)) ? get : undefined;
    if (method === 'DELETE') return url.startsWith(RELEASE) && isVm(url.slice(RELEASE.length)) ? release : undefined;
    return undefined;
  };

  const isAdmitted = admissionTest(options);
  const respond = createResponder(options);
  return (request, response) => {
    const call = callOf(request);
    if (!call || needsMiddleware(options, request) || !isAdmitted(request)) return regular(request, response);
    return respond(call, request, response);
  };
}

function allocateCall({ useCases, limits, published }: AppOptions, calls: SidecarCalls): Call {
  const operation = 'POST /api/v1/ip/allocate';
  const checkAllocate = checker(AllocateRequest);
  const ignoredIn = memberRule(operation, IP_OPERATIONS[ALLOCATE].post);

  const allocate: Call['reply'] = async (request, caller, headers, response) => {
    // Without rate limits, the caller is identified only once, after the body has been read. That is safe because the body is short.
    if (limits) await caller.admit(addTo(headers));

    let read: Body;
    try {
      await Promise.resolve(); // Node first buffers a body that has arrived with the headers.
      read = takePlainBody(request, BODY_LIMIT) ?? (await readPlainBody(request, BODY_LIMIT));
    } catch (error) {
      await caller.identify(); // a refusal of the caller takes precedence over one of the body
      throw error;
    }

    // Most callers are identified synchronously, and then need no `await`.
    const found = caller.identify();
    const scope = found instanceof Promise ? await found : found;

    let ignored: readonly Ignored[] = [];
    let vrf: string | undefined;
    const body = checkedBody(read, (value) => {
      vrf = takeVrf(value);
      ignored = ignoredIn(value);
      return checkAllocate(value);
    });
    if (ignored.length > 0) addWarning(headers, describeIgnored(ignored));

    const wait = waitOf(response, body.wait);
    if (wait) response.once(WAITS, () => caller.watch(response, scope));
    let reply = await calls.allocate(scope, DEFAULT_NETWORK_ID, body, vrf, wait);

    if (reply.warnings) for (const text of reply.warnings) addWarning(headers, text);
    if (ignored.length > 0 || reply.warnings) {
      reply = { ...reply, body: withIgnored({ ...reply.body, warnings: reply.warnings }, ignored) };
    }
    const ofGuest = body.hostname || body.mac ? useCases.guestWarnings.of(scope) : undefined;
    if (ofGuest) for (const text of await ofGuest) addWarning(headers, text);

    // `caller.scope` is replaced when a waiting request is identified again, so this returns the scope that made the commit.
    return published ? { ...reply, usedScope: scope } : reply;
  };

  return { operation, reply: allocate };
}

/** Returns a call whose only input is the VM ID that follows `prefix` in the URL. */
function vmCall(operation: OperationId, prefix: string, run: (scope: Scope, vmId: string) => Promise<Reply>): Call {
  return {
    operation,
    reply: async ({ url = '' }, caller, headers) => {
      const scope = await caller.admit(addTo(headers));
      return run(scope, vmIdField('vm_id', url.slice(prefix.length)));
    },
  };
}

/** Returns the function that runs a call, and sends its reply or its error. */
function createResponder({ identify = anonymous, limits, revisions, stalls, published, requests, log }: AppOptions) {
  const rules = { identify, limits, revisions, stalls };
  const ids = new RequestIds();
  const commonHeaders = commonHeaderLister();

  return async ({ operation, reply }: Call, request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const began = requests?.begin() ?? 0;
    const id = ids.of(request);
    const facts = traced(log, request, id);
    // The order of the headers is that of the regular path.
    const headers: OutgoingHttpHeaders = {};
    const caller = new Caller(rules, request, id, operation);

    try {
      const { status, body, usedScope = caller.scope } = await reply(request, caller, headers, response);
      const warning = published && usedScope && request.method !== 'GET' ? await published(usedScope) : undefined;
      if (warning !== undefined) addWarning(headers, warning);

      headers['Content-Type'] = JSON_TYPE;
      headers['Content-Length'] = 0; // reserves its position in the header order; sendJson sets the value
      if (revisions) Object.assign(headers, revisionHeaders(revisions, request.method, caller.scope));
      sendJson(response, status, headers, body, commonHeaders(id));
    } catch (thrown) {
      const error = toPoolError(thrown);
      const head = errorHead(error, thrown);
      if (revisions) Object.assign(headers, revisionHeaders(revisions, request.method, caller.scope));
      Object.assign(headers, head.headers);
      headers['Content-Type'] = JSON_TYPE;
      sendJson(response, head.status, headers, errorBody(error, head.status, id), commonHeaders(id));
      logFailure(log, error, facts);
    }

    requests?.end(request, id, operation, response.statusCode, began);
  };
}

/** Whether a request uses a feature that only the regular path has. */
function needsMiddleware({ allowedOrigins, revisions, health }: AppOptions, { headers }: IncomingMessage): boolean {
  if (headers.expect !== undefined || headers['if-match'] !== undefined) return true;
  if (allowedOrigins?.length && headers.origin !== undefined) return true;
  return revisions !== undefined && (REVISION_HEADER.toLowerCase() in headers || health.lostQuorum !== undefined);
}

function addTo(headers: OutgoingHttpHeaders): (more: OutgoingHttpHeaders) => void {
  return (more) => Object.assign(headers, more);
}

function addWarning(headers: OutgoingHttpHeaders, text: string): void {
  headers.Warning = [headers.Warning ?? [], warningOf(text)].flat().map(String);
}

function isVm(text: string): boolean {
  return VM.test(text) && !WORDS.has(text);
}

function hasBody(headers: IncomingHttpHeaders): boolean {
  return headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined;
}
