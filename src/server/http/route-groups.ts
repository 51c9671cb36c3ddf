import Router, { type RouterMiddleware } from '@koa/router';
import type { Middleware } from 'koa';

/**
 * Routes requests with many small routers, because @koa/router compares a request with each of its routes in turn. Paths are
 * case-sensitive, because `Stats` is a valid ID of a VM.
 */
export class RouteGroups {
  /** The routers by {@link groupOf}. Each declared path is a key too, which spares most requests the work of finding their group. */
  readonly #routers = new Map<string, Router>();

  /** @param path such as `/api/v1/vms/{vm_id}` */
  add(method: string, path: string, handle: RouterMiddleware): void {
    const group = groupOf(path);
    if (group.includes('{')) throw new Error(`The third segment of ${path} must not be a parameter`);
    const router = this.#routers.get(group) ?? new Router({ sensitive: true });
    router.register(path.replaceAll(/\{(\w+)\}/g, ':$1'), [method], handle);
    this.#routers.set(group, router).set(path, router);
  }

  /** The middleware for the routes that have been added so far. */
  routes(): Middleware {
    const groups = new Map([...this.#routers].map(([group, router]) => [group, router.routes()]));
    return (ctx, next): unknown => {
      const { path } = ctx;
      const dispatch = groups.get(path) ?? groups.get(groupOf(path));
      return dispatch ? dispatch(ctx, next) : next();
    };
  }
}

/** Returns the key of a path's router: the segment after `/api/v1`, and the number of segments, not counting a trailing slash. */
function groupOf(path: string): string {
  const segments = path.split('/');
  return `${segments[3] ?? ''}/${segments.length - (path.endsWith('/') ? 1 : 0)}`;
}
