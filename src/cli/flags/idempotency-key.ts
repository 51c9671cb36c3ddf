import { mayHaveTakenEffect } from '../../client/errors.ts';
import type { Context } from '../command.ts';
import { flagError, type Input } from '../parse/input.ts';

/** The value of --idempotency-key. It is checked here because an HTTP header cannot carry every text. @throws PoolError `usage` */
export function idempotencyKeyOf(input: Input): string | undefined {
  const key = input.text('idempotency-key');
  if (key === undefined || /^[ -~]{1,128}$/.test(key)) return key;
  throw flagError('idempotency-key', 'must be 1 to 128 printable ASCII characters');
}

/**
 * Makes a change that has no name by which a repetition could find it. Without --idempotency-key, it gets a new key, so that the client
 * can send it again if the answer is lost.
 */
export async function withIdempotencyKey<T>(
  { input, out }: Context,
  change: (key: string | undefined) => Promise<T>,
): Promise<T> {
  const given = idempotencyKeyOf(input);
  if (given !== undefined || input.flags.db !== undefined) return change(given);

  const key = crypto.randomUUID();
  return change(key).catch((error: unknown) => {
    if (mayHaveTakenEffect(error)) {
      out.warn(`To repeat this command without doing it twice, add --idempotency-key ${key}`);
    }
    throw error;
  });
}
