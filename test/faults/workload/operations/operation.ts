import type { Draw } from '../draw.ts';
import type { Json } from '../node.ts';

/** An address that a response names. What is undefined, the response does not say. */
export interface Told {
  readonly ip: string;
  readonly vrf?: string | undefined;
  /** Null: it has no VM. */
  readonly vm_id?: string | null | undefined;
  /** Null: it never expires. */
  readonly expires_at?: string | null | undefined;
  /** Of the allocation, for later requests. */
  readonly id?: string | undefined;
}

export interface Request {
  /** The values of the placeholders in the route, in order. If one is undefined, the request is not sent. */
  readonly path?: readonly (string | number | undefined)[];
  readonly query?: Readonly<Record<string, string | boolean | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object | string | undefined;
  /** The name of its token; the default is the administrator's. */
  readonly token?: string | undefined;
  /** The only VM whose addresses the request may release. */
  readonly onlyOf?: string;
  /** The addresses that a successful response promises. */
  readonly granted?: (body: Json) => readonly Told[];
  /** The addresses that a successful response reports as released. */
  readonly released?: (body: Json) => readonly Told[];
}

export interface Operation {
  /** The method and the path, such as `DELETE /api/v1/vms/{vm_id}`. */
  readonly route: string;
  /** How often it is drawn, relative to the others of its group. */
  readonly weight: number;
  /** Returns undefined if there is nothing to send it for. */
  readonly request: (draw: Draw) => Request | undefined | Promise<Request | undefined>;
}

/** @param route its path is below /api/v1 */
export function api(route: string, weight: number, request: Operation['request']): Operation {
  return { route: route.replace(' ', ' /api/v1'), weight, request };
}

/** @param route with the whole path */
export function other(route: string, weight: number, request: Operation['request']): Operation {
  return { route, weight, request };
}
