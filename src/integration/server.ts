import type { Context } from 'koa';
import type { OperationId } from '../api/endpoints.ts';
import type { Checked } from '../api/validate.ts';
import type { PoolError } from '../errors.ts';
import type { Scope } from '../service/core/scope.ts';

/** What an API needs of the server that it is mounted on. */
export interface Server {
  readonly health: { readonly ready: boolean };
  /** Identifies the caller, and applies the rule and the rate limit of one of our own operations. */
  admit(ctx: Context, operation: OperationId): Promise<Scope>;
  readBody<T>(ctx: Context, check: (value: unknown) => Checked<T>): Promise<T>;
  /** The path below which a reverse proxy serves us; empty without one. */
  prefixOf(ctx: Context): string;
  /** The error that a thrown value stands for, with our status for it. It sets the headers that go with that. */
  fail(ctx: Context, thrown: unknown): { readonly error: PoolError; readonly status: number };
}
