import type { DomainEvent } from './reducers.ts';

/** An event in a few words, for an operator: `ip_allocated 10.0.0.5 for web-1 in network default`. */
export function describeEvent({ type, ip, end_ip, range, cidr, vm_id, network }: DomainEvent): string {
  const place = end_ip === undefined ? (ip ?? range ?? cidr) : `${ip ?? ''}-${end_ip}`;
  return [type, place, vm_id && `for ${vm_id}`, network && `in network ${network}`].filter(Boolean).join(' ');
}
