import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { isPoolEvent } from '../../../../src/core/pool/reducer.ts';
import type { Failure } from '../failure.ts';
import type { Stored } from './stored.ts';

/** An address that was the gateway or the broadcast address of a network, and the allocations that were there at the time. */
interface Former {
  readonly ip: string;
  readonly older: ReadonlySet<string>;
}

/**
 * No network can choose its former gateway or broadcast address while an allocation from before the change remains. This holds for a
 * single server. In a cluster, a change does not see an allocation that another node makes at the same moment.
 */
export function checkRetired({ commits }: Stored): Failure[] {
  const pool = new AddressSpace();
  const formers = new Map<string, Former[]>();
  for (const events of commits) {
    for (const event of events.filter(isPoolEvent)) {
      if (event.type === 'network_removed') formers.delete(event.network);
      if (event.type === 'network_updated' || event.type === 'networks_reshaped') {
        const before = [event.network, ...(event.merged ?? [])].map((id) => pool.network(id));
        const all = before.flatMap((network) => [...(formers.get(network.id) ?? []), ...knownIn(network)]);
        for (const { network } of event.parts ?? [event]) formers.set(network, all);
      }
      pool.apply(event);
    }
    for (const network of pool.networks) {
      // A user may remove a reservation or an exclusion that takes the place of a retirement.
      const kept = (formers.get(network.id) ?? []).filter(({ ip }) => isOpenOrRetired(network, ip));
      formers.set(network.id, kept);
      const { ip } = kept.find((former) => isExposed(network, former)) ?? {};
      if (ip === undefined) continue;
      const problem = `${network.cidrText} can choose ${ip}, which older VMs know as their gateway or broadcast address`;
      return [{ kind: 'not routable', problem, ip, requests: [events[0].request_id], at: events[0].at }];
    }
  }
  return [];
}

function knownIn(network: Network): Former[] {
  const { assignable, gatewayText = [] } = network;
  const { last } = assignable.space;
  const broadcast = assignable.unassignableAt(last) === 'broadcast address' ? network.ipAt(last) : [];
  const older = new Set(allocationsIn(network));
  return [gatewayText, broadcast].flat().map((ip) => ({ ip, older }));
}

function isOpenOrRetired(network: Network, ip: string): boolean {
  const offset = network.offsetOf(ip);
  return offset !== undefined && (network.assignable.unassignableAt(offset) ?? 'retired') === 'retired';
}

function isExposed(network: Network, { ip, older }: Former): boolean {
  const isOpen = network.assignable.unassignableAt(network.offsetOf(ip)!) === undefined;
  return isOpen && allocationsIn(network).some((each) => older.has(each));
}

function allocationsIn(network: Network): string[] {
  return Array.from(network.allocations(), ({ offset, allocated_at }) => `${network.ipAt(offset)} ${allocated_at}`);
}
