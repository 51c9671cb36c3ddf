/*
 * This folder implements APIs that other products expect: the CNI IPAM plugin (cni/), a subset of NetBox's REST API (netbox/), and the
 * external IPAM API of OVN-Kubernetes (ovn/). The `api.ts` of each subfolder returns a path prefix, routes, and an error handler in the
 * product's own format, which the HTTP app mounts. A route borrows the permission and the rate limit of one of ippool's own operations
 * through `Server`, parses the request, and calls the use cases.
 */

import type { Context } from 'koa';
import type { OperationId } from '../../api/endpoints.ts';
import type { Validated } from '../../api/validation/validate.ts';
import type { PoolError } from '../../base/errors.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';

/** The functions that an API needs from the server that it is mounted on. */
export interface Server {
  readonly health: { readonly ready: boolean };
  /**
   * Identifies the caller, and applies the access rule and the rate limit of one of our own operations. If that is a read, a node also
   * catches up with its cluster, except for a probe.
   */
  admit(ctx: Context, operation: OperationId, options?: { readonly isProbe: boolean }): Promise<Scope>;
  readBody<T>(ctx: Context, check: (value: unknown) => Validated<T>): Promise<T>;
  /** Reads a body that is not JSON, up to the size of a bulk request. */
  readText(ctx: Context): Promise<string>;
  /** Returns the path below which a reverse proxy serves us, or an empty string without a proxy. */
  prefixOf(ctx: Context): string;
  /** Converts a thrown value to a PoolError and our HTTP status for it, and sets the response headers that belong to the error. */
  fail(ctx: Context, thrown: unknown): { readonly error: PoolError; readonly status: number };
}
