import { setAsideOf, termsOf } from '../../base/set-aside.ts';
import { ApiError } from '../../client/errors.ts';
import type { Flag } from '../parse/flag.ts';
import type { Input } from '../parse/input.ts';

export const SET_ASIDE_FLAG: Flag = {
  name: 'set-aside',
  kind: 'switch',
  help: 'With --ip: accept an address outside the ranges, or in a reservation that names no VM',
};

/**
 * Sends a request with the fields for `--set-aside`, if that flag is set. Sends `in_reservation` only after a refusal has asked for it,
 * because that field needs a higher role.
 */
export async function sendSetAside<T>(
  input: Input,
  send: (terms: ReturnType<typeof termsOf>) => Promise<T>,
): Promise<T> {
  if (!input.on('set-aside')) return send({});
  try {
    return await send({ outside_ranges: true });
  } catch (error) {
    const setAside = error instanceof ApiError ? setAsideOf(error.details) : undefined;
    if (!setAside) throw error;
    return send(termsOf(setAside));
  }
}
