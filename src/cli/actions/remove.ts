import { ApiError } from '../../client/errors.ts';
import { type ErrorCode, PoolError } from '../../base/errors.ts';
import type { Context } from '../command.ts';
import type { Flag } from '../parse/flag.ts';
import { exitCodeOf } from '../exit.ts';

export const IGNORE_FLAG: Flag = {
  name: 'ignore-not-found',
  kind: 'switch',
  help: 'Succeed if it does not exist',
};

/** The error codes that --ignore-not-found ignores. `route_not_found` is not one, because it means that the service's URL is wrong. */
const MISSING: ReadonlySet<string> = new Set<ErrorCode>([
  'allocation_not_found',
  'network_not_found',
  'reservation_not_found',
  'token_not_found',
  'tenant_not_found',
  'webhook_not_found',
  'provider_not_found',
  'plan_not_found',
  'account_not_found',
  'host_not_found',
  'fenced_group_not_found',
]);

interface Removal {
  /** The name to report: the operand that the user typed, or else a name that the command would accept. */
  readonly name: string;
  readonly remove: () => Promise<unknown>;
}

/**
 * Removes several things, and reports each. A refusal is printed and does not stop the rest; an unreachable service does.
 *
 * @param wording the noun and the verb of the report, such as `Network` and `deleted`; the verb is also the key of the list in JSON
 *
 * @param finders each returns things to remove, and runs once those of the one before are gone; --ignore-not-found also applies to their errors
 *
 * @returns the exit code of the first refusal, or 0
 */
export async function removeEach(
  context: Context,
  [noun, done]: readonly [noun: string, done: 'deleted' | 'released' | 'revoked'],
  ...finders: readonly (() => Promise<readonly Removal[]>)[]
): Promise<number> {
  const { input, out, printError } = context;
  const ignoresMissing = input.on('ignore-not-found');
  const names: string[] = [];
  let code = 0;

  const attempt = async (action: () => Promise<void>) => {
    try {
      await action();
    } catch (error) {
      if (!(error instanceof ApiError || error instanceof PoolError)) throw error;
      if (ignoresMissing && MISSING.has(error.code)) return;
      printError(error);
      code ||= exitCodeOf(error);
    }
  };

  try {
    for (const find of finders) {
      let removals: readonly Removal[] = [];
      await attempt(async () => {
        removals = await find();
      });
      for (const { name, remove } of removals) {
        await attempt(async () => {
          await remove();
          names.push(name);
          if (!out.isJson) await out.line(`${noun} ${name} ${done} successfully.`);
        });
      }
    }
  } catch (error) {
    if (out.isJson && names.length > 0) await out.json({ [done]: names });
    throw error;
  }

  if (out.isJson) await out.json({ [done]: names });
  return code;
}
