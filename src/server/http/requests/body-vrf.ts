import { invalid } from '../../../api/validation/fields.ts';
import type { Operation } from '../../../api/operations/operation.ts';
import { VRF } from '../../../api/operations/parameter.ts';

// A call that takes `?vrf=` also takes `vrf` in its body, unless that field has a meaning of its own there, as in a move.

/** Whether a `vrf` in the body of an operation stands for its query parameter. */
export function acceptsVrfInBody({ parameters = [], body }: Operation): boolean {
  const members = (body as { properties?: object } | undefined)?.properties;
  return members !== undefined && !('vrf' in members) && parameters.some(({ name }) => name === 'vrf');
}

/**
 * Removes `vrf` from a body, and returns the VRF of the request.
 *
 * @param inQuery the query parameter `vrf`
 * @throws PoolError `invalid_request`
 */
export function takeVrf(body: unknown, inQuery?: string): string | undefined {
  const { vrf } = Object(body) as { vrf?: unknown };
  if (vrf === undefined) return inQuery;
  Reflect.deleteProperty(body as object, 'vrf');
  if (vrf === null) return inQuery;
  const name = VRF.parse('vrf', typeof vrf === 'string' ? vrf : '');
  if ((inQuery ?? name) === name) return name;
  throw invalid('vrf', `the body says ${name}, but the URL says ${String(inQuery)}; omit one of them`);
}
