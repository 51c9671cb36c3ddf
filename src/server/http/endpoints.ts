import { Readable } from 'node:stream';
import type { RouterContext } from '@koa/router';
import type { Context } from 'koa';
import { type EndpointId, type InputOf, listEndpoints, type OperationId } from '../../api/endpoints.ts';
import { IF_MATCH, type Operation, type Operations } from '../../api/operations/operation.ts';
import { PoolError } from '../../base/errors.ts';
import type { Ignored } from '../../api/unknown-names/members.ts';
import { memberRule, stepwiseMemberRule, strayMemberRule, parameterRule } from '../../api/unknown-names/names.ts';
import { checker } from '../../api/validation/validate.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { scopeOf, untilAbandoned } from './access.ts';
import type { Published } from './app-options.ts';
import { type AccessRules, Caller } from './caller.ts';
import { bodyReader, hasBody, strayReader, textReader } from './requests/body.ts';
import { acceptsVrfInBody, takeVrf } from './requests/body-vrf.ts';
import { hasSmallBody } from './requests/small-body.ts';
import type { AddNames, RequestedNames } from './dotmac-names.ts';
import { reportIgnored } from './ignored-warnings.ts';
import { pathParser, queryParser } from './requests/parameters.ts';
import { awaitRevision } from './revision.ts';
import { RouteGroups } from './route-groups.ts';
import { acceptsStream } from './streams/event-stream.ts';
import { WAITS } from './wait.ts';
import { addWarnings } from './warning.ts';

/*
 * This file connects the operations in api/operations/ to their handlers. Each file in routes/ exports the `Handlers` for one table of
 * operations, keyed by method and path. Before a handler runs, the router has checked the caller's rights and rate limits, and has parsed
 * and validated the parameters and the body. So a handler only converts its input, calls a use case with `scopeOf(ctx)`, and responds.
 */

type Handler<Input> = (ctx: Context, input: Input) => unknown;

/** One handler per endpoint of a table. The compiler reports a missing one. */
export type Handlers<Table> = { readonly [Id in EndpointId<Table>]: Handler<InputOf<Table, Id>> };

interface RouterOptions extends AccessRules {
  readonly published?: Published | undefined;
  /** Returns a function that adds the field names of another product to the response, if the client expects them. */
  readonly addNames?: (operation: OperationId, input: RequestedNames, ctx: Context) => AddNames | undefined;
}

/** Creates the router for a table of endpoints. */
export function createRouter<Table extends Operations>(
  table: Table,
  handlers: Handlers<Table>,
  { published, addNames, ...rules }: RouterOptions,
): RouteGroups {
  const router = new RouteGroups();
  for (const { id, method, path, operation } of listEndpoints(table)) {
    const operationId = id as OperationId;
    const handle = (handlers as unknown as Readonly<Record<string, Handler<object>>>)[id];
    if (!handle) throw new Error(`${id} has no handler`);
    const { parameters = [], reserved = [] } = operation;
    const needsCaller = operation.permission !== 'public';
    // The parsers are created on the first request, because creating them for all operations would slow down every start.
    let parsers: Parsers | undefined;
    const hasIfMatch = parameters.includes(IF_MATCH) || method === 'get';
    router.add(method, path, async (ctx, next) => {
      ctx.state.operation = operationId;
      const texts = ctx.params as Readonly<Record<string, string>>;
      if (reserved.length > 0 && Object.values(texts).some((text) => reserved.includes(text))) {
        await next();
        return;
      }
      if (!hasIfMatch) refuseIfMatch(ctx);

      const caller = new Caller(rules, ctx.req, ctx.state.requestId as string, operationId);
      if (needsCaller) {
        const isStream = operation.isStream === true && acceptsStream(ctx);
        const scope = await caller.admit(ctx, !isStream);
        ctx.state.scope = untilAbandoned(ctx, scope);
        if (rules.revisions) await awaitRevision(ctx, scope, rules.revisions);
      }

      const { parsePath, parseQuery, readBody } = (parsers ??= parsersOf(id, operation));
      const params = parsePath(texts);
      const read = await readBody(ctx, parseQuery(ctx.querystring));
      const input = { params, query: read.query, body: read.body };

      // While the body was on its way, a token may have been revoked, or the first one created.
      if (hasBody(ctx) && needsCaller) ctx.state.scope = untilAbandoned(ctx, await caller.identify());
      if (read.ignored) reportIgnored(ctx, read.ignored);
      ctx.state.isDryRun = input.query.dry_run === true;
      ctx.state.addNames = addNames?.(operationId, input, ctx);

      const recheck = () => caller.watch(ctx.res, scopeOf(ctx));
      if (needsCaller) ctx.res.once(WAITS, recheck);
      await handle(ctx, input);

      if (published && needsCaller && method !== 'get' && !ctx.state.isDryRun) {
        const warning = await published(scopeOf(ctx));
        if (warning !== undefined) addWarnings(ctx, warning);
      }
      if (ctx.body instanceof Readable && needsCaller) recheck();
    });
  }
  return router;
}

type Query = Readonly<Record<string, unknown>>;

/** Reads a body. A `vrf` in the body is moved to the returned query. */
type ReadBody = (
  ctx: RouterContext,
  query: Query,
) => Promise<{ query: Query; body: unknown; ignored?: readonly Ignored[] }>;

interface Parsers {
  readonly parsePath: ReturnType<typeof pathParser>;
  readonly parseQuery: ReturnType<typeof queryParser>;
  readonly readBody: ReadBody;
}

function parsersOf(id: string, operation: Operation): Parsers {
  const { parameters = [] } = operation;
  return {
    parsePath: pathParser(parameters),
    parseQuery: queryParser(parameters, parameterRule(id, operation)),
    readBody: bodyOf(id, operation),
  };
}

function bodyOf(id: string, operation: Operation): ReadBody {
  const { body: schema, bodyLimit, isBodyOptional } = operation;
  if (!schema) {
    const readStray = strayReader();
    const refuseStray = strayMemberRule(id, operation);
    return async (ctx, query) => {
      if (hasBody(ctx)) refuseStray(await readStray(ctx), ctx.params);
      return { query, body: undefined };
    };
  }

  if (operation.bodyType) {
    const readText = textReader(bodyLimit);
    return async (ctx, query) => ({ query, body: await readText(ctx) });
  }

  const read = bodyReader(bodyLimit);
  const check = checker(schema);
  const ignoredInSmall = memberRule(id, operation);
  const ignoredInLarge = stepwiseMemberRule(id, operation);
  const acceptsVrf = acceptsVrfInBody(operation);
  return async (ctx, query) => {
    if (isBodyOptional && !hasBody(ctx)) return { query, body: undefined };

    let vrf = query.vrf as string | undefined;
    let ignored: readonly Ignored[] = [];
    const body = await read(ctx, async (value) => {
      if (acceptsVrf) vrf = takeVrf(value, vrf);
      // Unknown names are checked before the schema, because `vmid is unknown: did you mean vm_id?` says more than `vm_id is missing`.
      ignored = hasSmallBody(ctx.req.headers)
        ? ignoredInSmall(value)
        : await new TimeSlicer().run(ignoredInLarge(value));
      return check(value);
    });
    return { query: vrf === query.vrf ? query : { ...query, vrf }, body, ignored };
  };
}

/** Refuses an `If-Match` header that the operation would not check. `*` is allowed, because it only requires that the object exists. */
function refuseIfMatch({ req: { headers } }: Context): void {
  if ((headers['if-match'] ?? '*') === '*') return;
  const text = 'If-Match is not supported here: only networks and reservations have ETags. Send the request without it';
  throw new PoolError('invalid_request', text, { field: 'If-Match' });
}
