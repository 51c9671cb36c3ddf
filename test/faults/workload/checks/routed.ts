import { AddressSpace } from '../../../../src/core/pool/address-space.ts';
import { isPoolEvent } from '../../../../src/core/pool/reducer.ts';
import type { Failure } from '../failure.ts';
import type { Stored } from './stored.ts';

/** The rules for fixed MACs and outside gateways hold after every commit. */
export function checkRouted({ commits }: Stored): Failure[] {
  const pool = new AddressSpace();
  for (const events of commits) {
    for (const event of events) if (isPoolEvent(event)) pool.apply(event);
    const [found] = problemsIn(pool);
    if (found) return [{ kind: 'not routable', ...found, requests: [events[0].request_id], at: events[0].at }];
  }
  return [];
}

function* problemsIn(pool: AddressSpace) {
  for (const network of pool.networks) {
    for (const [ip, mac] of Object.entries(network.settings.meta?.fixed_macs ?? {})) {
      const allocation = network.byOffset(network.offsetOf(ip)!);
      if (allocation && allocation.attributes.mac !== mac) yield { ip, problem: `${ip} lacks its fixed MAC ${mac}` };
    }
    const ip = network.gatewayText ?? '';
    const [around] = pool.networksAt(ip, network.vrf);
    if (around && around.assignable.unassignableAt(around.offsetOf(ip)!) === undefined) {
      yield { ip, problem: `${around.cidrText} can allocate the gateway of ${network.cidrText}` };
    }
  }
}
