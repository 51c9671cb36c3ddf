import { flagError, type Input } from '../parse/input.ts';

/** The value of --idempotency-key. It is checked here because an HTTP header cannot carry every text. @throws PoolError `usage` */
export function idempotencyKeyOf(input: Input): string | undefined {
  const key = input.text('idempotency-key');
  if (key === undefined || /^[ -~]{1,128}$/.test(key)) return key;
  throw flagError('idempotency-key', 'must be 1 to 128 printable ASCII characters');
}
