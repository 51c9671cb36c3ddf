import type { NetworkAllocation } from '../../client/client.ts';

/** Formats an allocation as `10.1.0.7`, `10.1.0.8-10.1.0.11`, or a delegated prefix. */
export function formatAllocation({ ip, end_ip, prefix }: NetworkAllocation): string {
  return prefix ?? (end_ip === undefined ? ip : `${ip}-${end_ip}`);
}

/** Normalizes a typed range. It may contain spaces or "to", and an IPv4 range may give only the last octet of its end. */
export function normalizeRange(text: string): string {
  return text
    .trim()
    .replace(/\s*(?:[-–]|to)\s*/, '-')
    .replace(/^((?:\d+\.){3})(\d+)-(\d+)$/, '$1$2-$1$3');
}
