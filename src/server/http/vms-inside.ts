import { plural } from '../../base/plural.ts';
import type { VmsInside } from '../../core/allocations/reservations.ts';

/** Names the VMs in a range that has just been reserved or excluded. Long IDs are cut, because the text becomes a header. */
export function describeVmsInside({ count, first }: VmsInside): string {
  const names = first.map(({ vm_id, ip }) => `${vm_id.slice(0, 64)} at ${ip}`);
  if (count > first.length) names.push(`${plural(count - first.length, 'VM')} not shown`);
  return `VMs in this range keep their addresses: ${names.join(', ')}`;
}
