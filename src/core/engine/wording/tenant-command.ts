import type { TenantSpec } from '../../access/decide-tenant.ts';
import { command } from './remedy.ts';

/**
 * Formats a `tenant set` that a message suggests. It states the whole tenant, because that command takes away whatever it omits.
 *
 * @param addresses the quota, or a placeholder for it
 */
export function tenantCommand(
  { name, vrfs, networks, prefixes, requests }: TenantSpec,
  addresses: number | string | undefined,
): string {
  const flags = { vrf: vrfs.join(), network: networks.join(), quota: addresses, prefixes, requests };
  const words = Object.entries(flags).flatMap(([flag, value = '']) =>
    value === '' ? [] : [`--${flag}`, String(value)],
  );
  return command('tenant set', name, ...words);
}
