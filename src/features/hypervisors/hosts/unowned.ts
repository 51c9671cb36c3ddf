// A user may enter an address with a MAC but without a VM, for example from a spreadsheet or a DHCP server's file. Such an address goes to
// the domain that has this MAC.
import { isVmId } from '../../../api/validation/fields.ts';
import { type Allocation, ownerKey } from '../../../core/pool/allocation/allocation.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { isUuid } from '../../../base/uuid.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { ReportedDomain, ResolvedNic } from './domain.ts';
import type { MacMatch } from './linking.ts';
import type { HostOptions } from './options.ts';

/** Returns the unowned addresses whose MAC matches one of the domain's NICs: at most one for each NIC and network. */
export function addressesToClaim({ id, local, nics }: ReportedDomain): MacMatch[] {
  if (!isUuid(id)) return [];
  return nics.flatMap((nic) =>
    nic.resolved.flatMap((network) => {
      const allocation = local.served.all.includes(network) ? unownedOf(nic, network) : undefined;
      return allocation ? { network, allocation, mac: nic.mac, isIdSecret: false } : [];
    }),
  );
}

/**
 * Chooses a VM ID for an address that a domain claims. The domain's UUID is not used, because the address that the user entered would then
 * be released together with the domain.
 */
export function vmIdFor({ finder }: HostOptions, { actor, requestId }: Scope, { allocation, mac }: MacMatch): string {
  // Search the whole site: a VM that the caller cannot see would otherwise share the ID, and thus the link and a later deletion.
  const site = { actor, requestId };
  const isUsable = (vmId: string) => isVmId(vmId) && !isUuid(vmId) && finder.onAnyHost(site, { vmId }).length === 0;
  const fromMac = `vm-${mac.replaceAll(':', '')}`;
  let vmId = [allocation.attributes.hostname ?? '', fromMac].find(isUsable) ?? fromMac;
  for (let number = 2; !isUsable(vmId); number++) vmId = `${fromMac}-${number}`;
  return vmId;
}

/** Returns the oldest unowned address with a NIC's MAC, which DHCP prefers too. Undefined if a VM already has an address with that MAC. */
function unownedOf({ mac, ips }: ResolvedNic, network: Network): Allocation | undefined {
  const fixed = network.byMac(mac).filter(({ size, attributes }) => size === 1n && !attributes.floating);
  if (fixed.some(({ vm_id }) => vm_id !== '')) return undefined;
  return fixed
    .filter((each) => ownerKey(each) === undefined)
    .filter(({ offset }) => ips?.some((ip) => network.offsetOf(ip) === offset) ?? true)
    .sort((a, b) => a.allocated_at - b.allocated_at || Number(a.offset - b.offset))[0];
}
