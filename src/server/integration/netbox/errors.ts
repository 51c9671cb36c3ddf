import type { Middleware } from 'koa';
import { type ErrorCode, PoolError } from '../../../base/errors.ts';
import { setJson } from '../json.ts';
import type { Server } from '../server.ts';

/** The HTTP statuses that differ from ours in NetBox. pynetbox interprets every 409 from a POST as a full prefix. */
const STATUS: Readonly<Partial<Record<ErrorCode, number>>> = {
  unauthorized: 403,
  pool_exhausted: 409,
  precondition_failed: 409,
  address_taken: 400,
  address_reserved: 400,
  address_mismatch: 400,
  mac_taken: 400,
  network_exists: 400,
  network_overlap: 400,
  ambiguous_vrf: 400,
};

/** NetBox's names for the fields that our errors refer to. */
const FIELDS: ReadonlyMap<string, string> = new Map([
  ['ip', 'address'],
  ['gateway', 'address'],
  ['cidr', 'prefix'],
  ['mac', 'description'],
  ['vm_id', 'description'],
  ['pools', 'start_address'],
]);

/** Responds with `{"FIELD":["…"]}` to an invalid field, and with `{"detail":"…"}` otherwise. */
export function errors(server: Server): Middleware {
  return async (ctx, next) => {
    try {
      await next();
    } catch (thrown) {
      const { error, status } = server.fail(ctx, thrown);
      const { field } = error.details;
      const text = netboxMessageOf(error);
      ctx.status = STATUS[error.code] ?? status;
      const isAboutField = ctx.status === 400 && typeof field === 'string' && field !== 'body';
      setJson(ctx, isAboutField ? { [FIELDS.get(field) ?? field]: [text] } : { detail: text });
      // Proxmox shows only the reason phrase.
      ctx.message = text.replaceAll(/[^ -~]/g, '?').slice(0, 300);
    }
  };
}

function netboxMessageOf({ code, message, details }: PoolError): string {
  if (code === 'unauthorized' && details.reason !== 'no_tokens') {
    return details.reason === 'missing' ? 'Authentication credentials were not provided.' : 'Invalid token';
  }
  if (code === 'pool_exhausted' && details.free === undefined) {
    return `An insufficient number of IP addresses are available within the prefix ${String(details.cidr)} (${message})`;
  }
  return code === 'address_taken' ? `Duplicate IP address found: ${message}` : message;
}

/** Returns the only object that matches an ID. @throws PoolError `route_not_found` if there is none; `conflict` if there are two */
export function onlyMatch<T>([first, second]: readonly T[]): T {
  if (first === undefined) throw new PoolError('route_not_found', 'Not found.');
  if (second === undefined) return first;
  throw new PoolError('conflict', "Two objects have this ID: use ippool's own API for them");
}
