// Finds configuration files that share a UUID or a MAC, as when a backup is restored alongside the original guest.
import { SetMap } from '../../../../base/collections/set-map.ts';
import type { ProxmoxCluster } from './cluster.ts';
import { guestLabelOf, isTemplate, uuidOf, type VmConfig } from './config.ts';
import type { ProxmoxGuests } from './guests.ts';

/**
 * Maps each VMID to the other files with the same ID, or with the same MAC on the same bridge. Templates, and guests without a bound NIC or
 * without a copy, are left out.
 */
export function findCopies({ vms }: ProxmoxCluster, guests: ProxmoxGuests): Map<string, VmConfig[]> {
  const users = new SetMap<string, VmConfig>();
  const marked = vms.map((config) => {
    const macs = isTemplate(config)
      ? []
      : guests.nicsOf(config.options).map(({ mac, binding }) => `${mac} ${binding.dnsmasq}`);
    const marks = macs.length > 0 ? macs.concat(config.id ?? []) : [];
    for (const mark of marks) users.add(mark, config);
    return { config, marks };
  });
  return new Map(
    marked.flatMap(({ config, marks }) => {
      const others = marks.flatMap((mark) => users.get(mark)).filter((other) => other !== config);
      return others.length > 0 ? [[config.vmid, others]] : [];
    }),
  );
}

export function copyError(config: VmConfig, other: VmConfig): Error {
  const sharesUuid = uuidOf(config.options) !== undefined && config.id === (other.id ?? config.id);
  const [mark, more] = sharesUuid
    ? ['UUID', ' and a new UUID with: qm set VMID --smbios1 uuid=$(cat /proc/sys/kernel/random/uuid)']
    : ['MAC', ''];
  const text =
    `${guestLabelOf(other)} on ${other.node} has the same ${mark} as ${config.kind} ${config.vmid}, and may be using its addresses. ` +
    `Destroy one of the two, or give the copy new MACs${more}`;
  return new Error(text);
}
