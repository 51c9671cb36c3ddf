import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import type { Network } from '../../../../src/core/pool/network/network.ts';
import { isSameVm } from '../../../../src/core/pool/owner/normalize.ts';
import { isPoolEvent } from '../../../../src/core/pool/reducer.ts';
import type { Failure } from '../failure.ts';
import type { Exchange } from '../history.ts';
import type { Stored } from './stored.ts';

/** The requests that record addresses without naming them. */
const RESTORES = /restore|renumbering/;

/**
 * An address outside the ranges goes to a VM only if the request names it, or if that VM has had it last. An address in a
 * reservation for nobody needs `in_reservation`, a hold, or a release by that VM since the reservation was added.
 * This holds for a single server, where the log shows what each decision has seen.
 */
export function checkRanges(exchanges: readonly Exchange[], { commits }: Stored): Failure[] {
  const pool = new AddressSpace();
  const requests = new Map(exchanges.map((exchange) => [exchange.id, exchange]));
  const lastOwners = new Map<string, string[]>();
  /** The reservation that included an address when an owner released it, by address and owner. */
  const releasedIn = new Map<string, string | undefined>();
  for (const event of commits.flat().filter(isPoolEvent)) {
    const key = `${event.vrf} ${event.ip}`;
    if (event.type === 'ip_released') lastOwners.set(key, [event.vm_id, event.linked_uuid ?? event.vm_id]);
    const ofOwner = `${key} ${event.vm_id?.toLowerCase()} ${event.key}`;
    if (event.type === 'ip_released') releasedIn.set(ofOwner, reservationAt(pool.network(event.network), event.ip)?.id);
    const network = event.type === 'ip_allocated' ? pool.find(event.network) : undefined;
    const request = requests.get(event.request_id);
    if (
      network &&
      request &&
      !/restore/.test(request.url) &&
      isReservedAgainst(network, event.ip, request, releasedIn.get(ofOwner))
    ) {
      const problem = `${event.ip} is reserved for nobody, and was allocated without in_reservation`;
      return [{ kind: 'out of range', problem, ip: event.ip, requests: [event.request_id], at: event.at }];
    }
    if (network && request && !RESTORES.test(request.url) && !namesAddress(request, event.ip)) {
      const offset = network.offsetOf(event.ip)!;
      const isOwn = lastOwners.get(key)?.some((id) => isSameVm(id, event.vm_id));
      if (!isOwn && !network.requestable.isInRanges({ first: offset, last: offset })) {
        const problem = `${event.ip} is outside the ranges, and goes to ${event.vm_id}, which has neither named nor had it`;
        return [{ kind: 'out of range', problem, ip: event.ip, requests: [event.request_id], at: event.at }];
      }
    }
    pool.apply(event);
  }
  return [];
}

/** The body of a hook's request is text, with its saved responses as JSON. */
function namesAddress({ requestBody = {} }: Exchange, ip: string): boolean {
  return (typeof requestBody === 'string' ? requestBody : JSON.stringify(requestBody)).includes(`"${ip}"`);
}

function reservationAt(network: Network, ip: string) {
  return network.assignable.reservedAt(network.offsetOf(ip)!)?.reservation;
}

function isReservedAgainst(network: Network, ip: string, { requestBody }: Exchange, releasedIn?: string): boolean {
  const { id, kind, owner } = reservationAt(network, ip) ?? {};
  const isExport = requestBody?.format === 'ippool';
  return kind === 'user' && !owner && id !== releasedIn && !isExport && requestBody?.in_reservation !== true;
}
