import { Readable } from 'node:stream';
import Router from '@koa/router';
import type { Context } from 'koa';
import { type EndpointId, type InputOf, listEndpoints, type OperationId } from '../api/endpoints.ts';
import { IF_MATCH, type Operation, type Operations } from '../api/operations/operation.ts';
import { PoolError } from '../errors.ts';
import { memberRule, strayMemberRule, parameterRule } from '../api/names.ts';
import { checker } from '../api/validate.ts';
import { type Identify, scopeOf } from './access.ts';
import type { Published } from './app-options.ts';
import { bodyReader } from './requests/body.ts';
import type { AddNames, RequestedNames } from './dotmac-names.ts';
import type { IgnoredNames } from './ignored-names.ts';
import type { RateLimits } from './limits/rate-limits.ts';
import { pathParser, queryParser } from './requests/parameters.ts';
import { awaitRevision, type Revisions } from './revision.ts';
import { endWhenRefused } from './revocation.ts';
import { WAITS } from './wait.ts';
import { warningOf } from './warning.ts';
import { allocatedIn } from './written.ts';

type Handler<Input> = (ctx: Context, input: Input) => unknown;

/** One handler per endpoint of a table. The compiler reports a missing one. */
export type Handlers<Table> = { readonly [Id in EndpointId<Table>]: Handler<InputOf<Table, Id>> };

interface RouterOptions {
  readonly identify: Identify;
  readonly limits: RateLimits | undefined;
  readonly ignoredNames: IgnoredNames;
  readonly revisions?: Revisions | undefined;
  readonly published?: Published | undefined;
  /** What to add to the response for clients of other products. */
  readonly addNames?: (operation: OperationId, input: RequestedNames, ctx: Context) => AddNames | undefined;
}

/** Makes the router of a table. Paths are case-sensitive, because `Stats` is a valid id of a VM. */
export function routerOf<Table extends Operations>(
  table: Table,
  handlers: Handlers<Table>,
  { identify, limits, ignoredNames, revisions, published, addNames }: RouterOptions,
): Router {
  const router = new Router({ sensitive: true });
  for (const { id, method, path, operation } of listEndpoints(table)) {
    const operationId = id as OperationId;
    const handle = (handlers as unknown as Readonly<Record<string, Handler<object>>>)[id];
    if (!handle) throw new Error(`${id} has no handler`);
    const { parameters = [], reserved = [] } = operation;
    const needsCaller = operation.permission !== 'public';
    // Made at the first request: making them for all operations would slow down every start.
    let parsers: Parsers | undefined;
    const hasIfMatch = parameters.includes(IF_MATCH) || operation.isFrozen === true || method === 'GET';
    router.register(path.replaceAll(/\{(\w+)\}/g, ':$1'), [method], async (ctx, next) => {
      ctx.state.operation = operationId;
      const texts = ctx.params as Readonly<Record<string, string>>;
      if (reserved.length > 0 && Object.values(texts).some((text) => reserved.includes(text))) {
        await next();
        return;
      }
      if (!hasIfMatch) refuseIfMatch(ctx);
      const scopeNow = () => identify(ctx.req, ctx.state.requestId as string, operationId);
      if (needsCaller) {
        const set = (headers: Record<string, string>) => ctx.set(headers);
        const scope = await (limits ? limits.admit(ctx.req, operationId, scopeNow, set) : scopeNow());
        ctx.state.scope = scope;
        if (revisions) await awaitRevision(ctx, scope, revisions);
      }
      const { parsePath, parseQuery, readBody } = (parsers ??= parsersOf(method, operation));
      const ignored: string[] = [];
      const body = readBody && (await readBody(ctx, ignored));
      // While the body was on its way, a token may have been revoked, or the first one created.
      if (!isEmpty(ctx) && needsCaller) ctx.state.scope = await scopeNow();
      const input = { params: parsePath(texts), query: parseQuery(ctx.querystring, ignored), body };
      if (ignored.length > 0) ctx.set('Warning', ignoredNames.add(id, ignored));
      ctx.state.addNames = addNames?.(operationId, input, ctx);
      const recheck = () => endWhenRefused(ctx.res, scopeOf(ctx), scopeNow);
      if (needsCaller) ctx.res.once(WAITS, recheck);
      await handle(ctx, input);
      if (published && needsCaller && method !== 'GET') {
        const warning = await published({
          scope: scopeOf(ctx),
          allocatedIn: allocatedIn(operationId, input, ctx.body),
        });
        if (warning !== undefined) ctx.append('Warning', warningOf(warning));
      }
      if (ctx.body instanceof Readable && needsCaller) recheck();
    });
  }
  return router;
}

/** Reads a body, and adds the paths of the members that it ignores to a list. */
type ReadBody = (ctx: Context, ignored: string[]) => Promise<unknown>;

interface Parsers {
  readonly parsePath: ReturnType<typeof pathParser>;
  readonly parseQuery: ReturnType<typeof queryParser>;
  readonly readBody: ReadBody | undefined;
}

function parsersOf(method: string, operation: Operation): Parsers {
  const { parameters = [] } = operation;
  return {
    parsePath: pathParser(parameters),
    parseQuery: queryParser(parameters, parameterRule(method, operation)),
    readBody: bodyOf(operation),
  };
}

/** Makes a reader of the body that an operation declares, or of one that it does not expect. */
function bodyOf(operation: Operation): ReadBody | undefined {
  const { body, bodyLimit, isBodyOptional } = operation;
  const read = bodyReader(bodyLimit);
  if (!body) {
    const ignoredIn = strayMemberRule(operation);
    if (!ignoredIn) return undefined;
    return async (ctx, ignored) => {
      // go-ipam's clients send an empty body in chunks, and others may send anything: only members of JSON say something.
      const value = isEmpty(ctx) ? undefined : await read(ctx, (any) => ({ value: any })).catch(() => undefined);
      ignored.push(...ignoredIn(value));
    };
  }
  const check = checker(body);
  const ignoredIn = memberRule(operation);
  return async (ctx, ignored) => {
    if (isBodyOptional && isEmpty(ctx)) return undefined;
    return read(ctx, (value) => {
      // Before the schema: `vmid is unknown: did you mean vm_id?` says more than `vm_id is missing`.
      ignored.push(...ignoredIn(value));
      return check(value);
    });
  };
}

/** Refuses a precondition that would not be checked. `*` is what every change of an existing object requires. */
function refuseIfMatch({ req: { headers } }: Context): void {
  if ((headers['if-match'] ?? '*') === '*') return;
  const text = 'If-Match is not supported here: only networks and reservations have ETags. Send the request without it';
  throw new PoolError('invalid_request', text, { field: 'If-Match' });
}

function isEmpty({ req: { headers } }: Context): boolean {
  return headers['content-length'] === '0' || !('transfer-encoding' in headers || 'content-length' in headers);
}
