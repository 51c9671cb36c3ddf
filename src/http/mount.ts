import type { Context, Middleware } from 'koa';
import type { OperationId } from '../api/endpoints.ts';
import type { Checked } from '../api/validate.ts';
import type { Scope } from '../service/core/scope.ts';
import { anonymous } from './access.ts';
import type { AppOptions, MountedApi } from './app-options.ts';
import { bodyReader } from './requests/body.ts';
import { errorHead, toPoolError } from './errors.ts';

/** @param admit the checks that apply to every API; the API's own error handler converts their errors */
export function mounted({ prefix, errorHandler, routes }: MountedApi, admit: Middleware): Middleware {
  return async (ctx, next) => {
    if (ctx.path !== prefix && !ctx.path.startsWith(`${prefix}/`)) {
      await next();
      return;
    }
    await errorHandler(ctx, async () => {
      await admit(ctx, async () => {
        await routes(ctx, next);
      });
    });
  };
}

/** What a mounted API shares with ours: callers, limits, the reader of bodies, and the log of failures. */
export function serverOf({ health, identify = anonymous, limits }: AppOptions) {
  const read = bodyReader();
  const scopeNow = ({ req, state }: Context) =>
    identify(req, state.requestId as string, state.operation as OperationId);
  return {
    health,
    admit: async (ctx: Context, operation: OperationId): Promise<Scope> => {
      ctx.state.operation = operation;
      const set = (headers: Record<string, string>) => ctx.set(headers);
      return limits ? limits.admit(ctx.req, operation, () => scopeNow(ctx), set) : scopeNow(ctx);
    },
    readBody: async <T>(ctx: Context, check: (value: unknown) => Checked<T>): Promise<T> => {
      const body = await read(ctx, check);
      await scopeNow(ctx); // the token may have been revoked while the body was on its way
      return body;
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
