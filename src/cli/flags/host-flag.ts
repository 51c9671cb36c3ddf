import { PoolError } from '../../errors.ts';
import type { Context } from '../command.ts';

/**
 * Returns the value of `--host` for a command that filters by host. A service before 0.4.0 would ignore the filter, and select the VMs of
 * all hosts.
 *
 * @throws PoolError `usage` if the service is that old
 */
export async function selectedHostOf({
  input,
  client,
}: Pick<Context, 'input' | 'client'>): Promise<string | undefined> {
  const host = input.text('host');
  if (host === undefined) return undefined;
  const { version } = await (await client()).health();
  if (!/^0\.[0-3]\./.test(version)) return host;
  throw new PoolError(
    'usage',
    `--host needs ippool 0.4.0 or later, but the service runs ${version}: upgrade the service`,
  );
}
