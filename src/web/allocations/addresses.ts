import type { NetworkAllocation } from '../../client/client.ts';

/** Formats an allocation as `10.1.0.7`, `10.1.0.8-10.1.0.11`, or a delegated prefix. */
export function formatAllocation({ ip, end_ip, prefix }: NetworkAllocation): string {
  return prefix ?? (end_ip === undefined ? ip : `${ip}-${end_ip}`);
}
