import type { Client, Network, NetworkAllocation, Reservation } from '../../client/client.ts';
import { isInRanges } from '../../base/net/range.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { newNicName } from '../../core/pool/owner/nic-name.ts';
import { isUuid } from '../../base/uuid.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { findNetwork } from './networks.ts';
import { recordAddress } from './outside-ranges.ts';
import type { SetupSegment } from './record.ts';
import { setupRefusal, type SetupStep } from './steps.ts';

/** An address that was in use on a segment before ippool served it. */
export type UsedAddress = VmAddress | OtherAddress;

interface VmAddress {
  readonly ip: string;
  readonly vm: { readonly id: string; readonly name: string; readonly mac: string };
  /** Whether the guest was seen using the address. */
  readonly isSeen: boolean;
}

interface OtherAddress {
  readonly ip: string;
  readonly reason: string;
  /** The remaining time of the lease, in seconds. Undefined if the address is in use permanently. */
  readonly seconds: number | undefined;
}

/** Returns the steps that allocate to each VM the address that it already uses, and that reserve the addresses of other clients. */
export async function adoptionSteps(
  { networks, vrf }: SetupSegment,
  used: readonly UsedAddress[],
  site: { readonly client: Client; readonly host: string; readonly networks: readonly Network[] },
): Promise<SetupStep[]> {
  const { client, host } = site;
  const releases: SetupStep[] = [];
  const steps: SetupStep[] = [];
  for (const { cidr: network } of networks) {
    const found = used.filter(({ ip }) => isInRanges([network], ip));
    const allocations: NetworkAllocation[] = [];
    const reservations: Reservation[] = [];
    if (found.length > 0 && findNetwork(site.networks, network, vrf)) {
      for await (const allocation of client.allocations.list({ network, vrf })) allocations.push(allocation);
      reservations.push(...(await client.networks.reservations(network, { vrf })));
    }

    const reserved = reservations.map(({ range }) => range);
    const reservedBySetup = (ip: string) =>
      reservations.find(({ range, kind }) => range === ip && kind === 'preexisting');
    // An earlier run may have overruled a lease by the neighbor table, reserved its address, and then failed, which can empty that
    // table. Ignore such a lease, so that the VM keeps the address that the earlier run allocated.
    const wasOverruled = ({ ip, vm, isSeen }: VmAddress) =>
      !isSeen &&
      reservedBySetup(ip) !== undefined &&
      allocations.some(({ vm_id, mac }) => vm_id === vm.id && mac === vm.mac);
    const addresses = found.filter((each) => !('vm' in each && wasOverruled(each)));

    // config/vm-hook.sh allocates an address without telling the guest, so the guest may have leased another one. Release such allocations.
    const unused = allocations.filter(({ ip, vm_id, mac }) => {
      return addresses.some((each) => 'vm' in each && each.vm.id === vm_id && each.vm.mac === mac && each.ip !== ip);
    });
    for (const { id, ip, hostname } of unused) {
      releases.push({
        text: `Release ${ip}, which ${hostname} does not use`,
        run: () => client.allocations.release(id),
      });
    }
    const kept = allocations.filter((allocation) => !unused.includes(allocation));

    for (const address of addresses) {
      const { ip } = address;
      if (!('vm' in address)) {
        const { reason, seconds } = address;
        if (isInRanges(reserved, ip) || kept.some((allocation) => allocation.ip === ip)) continue;
        const request = { range: ip, reason, ...(seconds !== undefined && { ttl: seconds }) };
        steps.push({ text: `Reserve ${ip}: ${reason}`, run: () => client.networks.reserve(network, request, { vrf }) });
        continue;
      }

      const { id, name, mac } = address.vm;
      const holder = kept.find((allocation) => allocation.ip === ip || allocation.mac === mac);
      if (holder?.vm_id === id && holder.mac === mac) continue;
      // An imported allocation needs no step: at the VM's first start, it is linked to the VM by its MAC.
      if (holder?.ip === ip && holder.mac === mac && !isUuid(holder.vm_id ?? '') && (holder.linked_uuid ?? id) === id) {
        const advice = otherHostAdvice(name, holder, host);
        if (advice === undefined) continue;
        throw setupRefusal(advice);
      }
      if (holder) {
        throw setupRefusal(
          `${name} uses ${ip} and the MAC ${mac}, but ippool has allocated ${holder.ip} with the MAC ${holder.mac ?? 'none'} to ${holder.vm_id ?? 'no VM'}. If that allocation is out of date, release it with: ippool release ${holder.ip} --vrf ${vrf}`,
        );
      }

      const request = { network, vrf, ip, vm_id: id, mac, hostname: name, host };
      const reservation = reservedBySetup(ip);
      const run = async () => {
        if (reservation) await client.networks.unreserve(network, reservation.id, { vrf });
        await recordAddress(client, { ...request, nic: await nicName(client, id, mac) });
      };
      steps.push({ text: `Allocate ${ip} to ${name}, which has it`, run });
    }
  }
  return [...releases, ...steps];
}

/** Returns advice for a VM of this host whose allocation is assigned to another host, and undefined otherwise. */
export function otherHostAdvice(name: string, allocation: NetworkAllocation, host: string): string | undefined {
  const { vm_id, vrf, host: entered, migrating_to } = allocation;
  if (!vm_id || entered === undefined || [entered, migrating_to].includes(host)) return undefined;
  const words = [vm_id, '--to', host, '--force', ...(vrf === DEFAULT_VRF ? [] : ['--vrf', vrf])];
  return `ippool has ${name} on the host ${entered}, so it cannot start on ${host}. If it belongs here, run: ippool vm move ${words.map(shellWord).join(' ')}`;
}

/** Names a NIC as the service does for an agent: the existing NIC with this MAC, or else the first unused `ethN`. */
export async function nicName(client: Client, vm_id: string, mac: string): Promise<string> {
  const names = new Set<string>();
  for await (const allocation of client.allocations.list({ vm_id })) {
    if (allocation.mac === mac) return allocation.nic;
    names.add(allocation.nic);
  }
  return newNicName((name) => names.has(name));
}
