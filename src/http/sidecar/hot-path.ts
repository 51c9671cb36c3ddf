import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';
import type { OperationId } from '../../api/endpoints.ts';
import { vmIdField } from '../../api/fields.ts';
import { BODY_LIMIT } from '../../api/limits.ts';
import { AllocateRequest, ROUTE_WORDS } from '../../api/schema.ts';
import { type Ignored, memberRule } from '../../api/names.ts';
import { IP_OPERATIONS } from '../../api/operations/ip.ts';
import { checker } from '../../api/validate.ts';
import { DEFAULT_NETWORK_ID } from '../../service/networks/networks.ts';
import type { Scope } from '../../service/core/scope.ts';
import { anonymous, type Identify } from '../access.ts';
import type { AppOptions } from '../app-options.ts';
import { browserHeaders } from '../browser.ts';
import { logFailure, traced } from '../error-handler.ts';
import { errorBody, errorHead, toPoolError } from '../errors.ts';
import { HookCalls, type Reply } from './hook-calls.ts';
import { withWarnings } from './ignored-fields.ts';
import { takeVrf } from '../requests/body-vrf.ts';
import { type Body, checkedBody } from '../requests/json.ts';
import { foreignRefusal } from '../origin.ts';
import { hasPlainBody, readPlainBody, takePlainBody } from '../requests/plain-body.ts';
import { REQUEST_ID_HEADER, RequestIds } from '../request-id.ts';
import { REVISION_HEADER, revisionHeaders } from '../revision.ts';
import { endWhenRefused } from '../revocation.ts';
import { JSON_TYPE, sendJson } from '../send.ts';
import { WAITS, waitOf } from '../wait.ts';
import { warningOf } from '../warning.ts';

type Handler = (request: IncomingMessage, response: ServerResponse) => unknown;

interface Call {
  readonly operation: OperationId;
  /** @param scopeNow identifies the caller, who may have lost its rights since the last time */
  readonly reply: (
    request: IncomingMessage,
    scopeNow: () => ReturnType<Identify>,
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
 * A fast path for the three most frequent calls, those of lifecycle hooks: allocate, get, and release by VM. It avoids the
 * cost of Koa's context and router, and responds with the same bytes. All other requests, and those that the checks refuse,
 * take the regular path.
 *
 * @param regular the callback of the Koa application
 */
export function hotPath(options: AppOptions, regular: Handler): Handler {
  const {
    useCases,
    health,
    log,
    logRequests,
    ignoredNames,
    revisions,
    published,
    allowedHosts,
    allowedOrigins = [],
    identify = anonymous,
    limits,
    requests,
  } = options;
  if (logRequests) return regular;
  const ids = new RequestIds();
  const always = browserHeaders();
  const calls = new HookCalls(useCases);
  const checkAllocate = checker(AllocateRequest);
  const ignoredIn = memberRule('POST /api/v1/ip/allocate', IP_OPERATIONS['/api/v1/ip/allocate'].post);
  const refuseForeign = foreignRefusal(allowedHosts);

  const allocated: Call['reply'] = async (request, scopeNow, headers, response) => {
    let read: Body;
    try {
      await Promise.resolve(); // Node first buffers a body that has arrived with the headers.
      read = takePlainBody(request, BODY_LIMIT) ?? (await readPlainBody(request, BODY_LIMIT));
    } catch (error) {
      await scopeNow(); // whoever may not call learns that, and not what is wrong with the body
      throw error;
    }
    // After the body, which is short and may take seconds: a token may have been revoked meanwhile.
    const found = scopeNow();
    const scope = found instanceof Promise ? await found : found;
    let ignored: readonly Ignored[] = [];
    let vrf: string | undefined;
    const body = checkedBody(read, (value) => {
      vrf = takeVrf(value);
      ignored = ignoredIn(value);
      return checkAllocate(value);
    });
    if (ignored.length > 0) headers.Warning = ignoredNames.add('POST /api/v1/ip/allocate', ignored);
    const wait = waitOf(response, body.wait);
    if (wait) response.once(WAITS, () => endWhenRefused(response, scope, scopeNow));
    let reply = await calls.allocate(scope, DEFAULT_NETWORK_ID, body, vrf, wait);
    if (ignored.length > 0) reply = { ...reply, body: withWarnings(reply.body, ignored) };
    const ofNames = body.hostname ? useCases.guestWarnings.of(scope) : undefined;
    if (ofNames) for (const text of await ofNames) addWarning(headers, text);
    // While the request waits, its caller is identified again, which makes another scope.
    return published ? { ...reply, usedScope: scope } : reply;
  };
  const allocate: Call = { operation: 'POST /api/v1/ip/allocate', reply: allocated };
  const get: Call = {
    operation: 'GET /api/v1/ip/{vm_id}',
    reply: async (request, scopeNow) => {
      const scope = await scopeNow();
      const vmId = vmIdField('vm_id', (request.url ?? '').slice(PREFIX.length));
      return calls.get(scope, DEFAULT_NETWORK_ID, vmId);
    },
  };
  const release: Call = {
    operation: 'DELETE /api/v1/ip/release/{vm_id}',
    reply: async (request, scopeNow) => {
      const scope = await scopeNow();
      const vmId = vmIdField('vm_id', (request.url ?? '').slice(RELEASE.length));
      return calls.release(scope, DEFAULT_NETWORK_ID, vmId);
    },
  };

  const callOf = ({ method, url = '', headers }: IncomingMessage): Call | undefined => {
    if (method === 'POST') return url === ALLOCATE && hasPlainBody(headers, BODY_LIMIT) ? allocate : undefined;
    if (hasBody(headers) || !url.startsWith(PREFIX)) return undefined;
    if (method === 'GET') return isVm(url.slice(PREFIX.length)) ? get : undefined;
    if (method === 'DELETE') return url.startsWith(RELEASE) && isVm(url.slice(RELEASE.length)) ? release : undefined;
    return undefined;
  };
  const isAdmitted = (request: IncomingMessage): boolean => {
    const { headers } = request;
    if (health.phase !== 'ready' || headers.host === undefined || headers.expect !== undefined) return false;
    if (allowedOrigins.length > 0 && headers.origin !== undefined) return false;
    if (revisions && REVISION_HEADER.toLowerCase() in headers) return false;
    try {
      refuseForeign(request);
      return true;
    } catch {
      return false; // the regular path repeats the check and responds
    }
  };
  const handle = async (
    { operation, reply }: Call,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> => {
    const began = requests?.begin() ?? 0;
    const id = ids.of(request);
    const facts = traced(log, request, id);
    // The order of the headers is that of the regular path.
    const headers: OutgoingHttpHeaders = { [REQUEST_ID_HEADER]: id, ...always };
    let caller: Scope | undefined;
    const note = (scope: Scope) => (caller = scope);
    try {
      const scopeNow = () => {
        const found = identify(request, id, operation);
        return found instanceof Promise ? found.then(note) : note(found);
      };
      const admitted =
        limits && (await limits.admit(request, operation, scopeNow, (more) => Object.assign(headers, more)));
      // Only a body takes time, in which the caller may lose its rights.
      const scope = admitted && request.method !== 'POST' ? () => admitted : scopeNow;
      const { status, body, usedScope } = await reply(request, scope, headers, response);
      const warning =
        published && caller && request.method !== 'GET' ? await published(usedScope ?? caller) : undefined;
      if (warning !== undefined) addWarning(headers, warning);
      headers['Content-Type'] = JSON_TYPE;
      headers['Content-Length'] = 0; // its place: sendJson knows the value
      if (revisions) Object.assign(headers, revisionHeaders(revisions, request.method, caller));
      sendJson(response, status, headers, body);
    } catch (thrown) {
      const error = toPoolError(thrown);
      const head = errorHead(error, thrown);
      if (revisions) Object.assign(headers, revisionHeaders(revisions, request.method, caller));
      Object.assign(headers, head.headers);
      headers['Content-Type'] = JSON_TYPE;
      sendJson(response, head.status, headers, errorBody(error, head.status, id));
      logFailure(log, error, facts);
    }
    requests?.end(request, id, operation, response.statusCode, began);
  };
  return (request, response) => {
    const call = callOf(request);
    return call && isAdmitted(request) ? handle(call, request, response) : regular(request, response);
  };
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
