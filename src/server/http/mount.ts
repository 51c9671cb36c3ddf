import type { Context, Middleware } from 'koa';
import type { OperationId } from '../../api/endpoints.ts';
import { refuseDryRun } from '../../api/unknown-names/refusal.ts';
import type { Validated } from '../../api/validation/validate.ts';
import { BULK_BODY_LIMIT } from '../../api/values/limits.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import { anonymous, untilAbandoned } from './access.ts';
import type { AppOptions, MountedApi } from './app-options.ts';
import { Caller } from './caller.ts';
import { bodyReader, hasBody, strayReader, textReader } from './requests/body.ts';
import { errorHead, toPoolError } from './errors.ts';
import { pathPrefixOf } from './prefix.ts';

/** @param admit the checks that apply to every API; the API's own error handler converts their errors */
export function mounted({ prefix, errorHandler, routes }: MountedApi, admit: Middleware): Middleware {
  const below = `${prefix}/`;
  return (ctx, next): unknown => {
    const { path } = ctx.request;
    if (path !== prefix && !path.startsWith(below)) return next();
    return errorHandler(ctx, async () => {
      await admit(ctx, async () => {
        await routes(ctx, next);
      });
    });
  };
}

/** Returns the services that a mounted API shares with ours: access checks, rate limits, body parsing, and the logging of failures. */
export function sharedServicesOf({ health, identify = anonymous, limits, revisions, stalls }: AppOptions) {
  const read = bodyReader();
  const readText = textReader(BULK_BODY_LIMIT);
  const readStray = strayReader();
  const callerOf = ({ req, state }: Context) =>
    new Caller({ identify, limits, revisions, stalls }, req, state.requestId as string, state.operation as OperationId);

  return {
    health,
    prefixOf: pathPrefixOf,
    admit: async (ctx: Context, operation: OperationId, { isProbe = false } = {}): Promise<Scope> => {
      ctx.state.operation = operation;
      const scope = await callerOf(ctx).admit(ctx, !isProbe);

      refuseDryRuns(new URLSearchParams(ctx.querystring));
      if (ctx.method !== 'DELETE' || !hasBody(ctx)) return untilAbandoned(ctx, scope);
      refuseDryRuns(Object.entries(await readStray(ctx)));
      return callerOf(ctx).identify(); // the token may have been revoked while the body was on its way
    },

    readBody: async <T>(ctx: Context, check: (value: unknown) => Validated<T>): Promise<T> => {
      const body = await read(ctx, (value) => {
        refuseDryRuns(Object.entries(value as object));
        return check(value);
      });
      await callerOf(ctx).identify(); // the token may have been revoked while the body was on its way
      return body;
    },

    readText: async (ctx: Context): Promise<string> => {
      const text = await readText(ctx);
      await callerOf(ctx).identify(); // the token may have been revoked while the body was on its way
      return text;
    },

    fail: (ctx: Context, thrown: unknown) => {
      const error = toPoolError(thrown);
      const { status, headers } = errorHead(error, thrown);
      ctx.set(headers);
      ctx.state.refusals = [error];
      return { error, status };
    },
  };
}

/** Refuses a request for a dry run. The APIs of other products have none, and would ignore the unknown name and make the change. */
function refuseDryRuns(members: Iterable<readonly [string, unknown]>): void {
  for (const [name, value] of members) refuseDryRun(name, value);
}
