import { PoolError } from '../../base/errors.ts';
import type { Context } from '../command.ts';

/**
 * Returns the value of `--host` for a command that filters by host. A service before 0.4.0 would ignore the filter, and select the VMs of
 * all hosts.
 *
 * @throws PoolError `usage` if the service is that old
 */
export async function selectedHostOf(context: Pick<Context, 'input' | 'client'>): Promise<string | undefined> {
  const host = context.input.text('host');
  if (host !== undefined) await requireRelease(context, '--host', 4);
  return host;
}

/**
 * Refuses a flag that the service would ignore, because it is older than release 0.`minor`.0.
 *
 * @throws PoolError `usage`
 */
export async function requireRelease({ client }: Pick<Context, 'client'>, flag: string, minor: number): Promise<void> {
  const { version } = await (await client()).health();
  if (Number(/^0\.(\d+)\./.exec(version)?.[1] ?? minor) >= minor) return;
  const text = `${flag} needs ippool 0.${minor}.0 or later, but the service runs ${version}: upgrade the service`;
  throw new PoolError('usage', text);
}
