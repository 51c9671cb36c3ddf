import { contains, parseCidr } from '../../../../src/base/net/cidr.ts';
import type { Failure } from '../failure.ts';
import type { Json } from '../node.ts';

/** A commit that enlarges a served network must reserve the added range, unless the network becomes too large for dnsmasq. */
export function checkGrowth(log: readonly Json[]): Failure[] {
  const failures: Failure[] = [];
  const cidrs = new Map<string, string>();
  /** For each host, the networks that it serves, each with the index in the log since which it has done so. */
  const served = new Map<string, Map<string, number>>();
  /** The last change of each network. A host that has registered since may have done so after the resize was decided. */
  const changed = new Map<string, number>();
  for (const [index, event] of log.entries()) {
    const { type, name, network, cidr, request_id, at } = event;
    if (type === 'host_reported') {
      served.set(name, new Map(event.networks.map((id: string) => [id, served.get(name)?.get(id) ?? index])));
    }
    if (type === 'host_declared_dead' || type === 'host_removed') served.delete(name);
    if (type === 'network_updated' && isLarger(cidr, cidrs.get(network)) && isServable(cidr)) {
      const isServed = [...served.values()].some(
        (each) => (each.get(network) ?? Infinity) < (changed.get(network) ?? 0),
      );
      const reserves = (each: Json) => each.request_id === request_id && each.reason?.startsWith('Added by a resize');
      const problem = `${network} grew to ${cidr} without a reservation of the added range`;
      if (isServed && !log.slice(index).some(reserves)) {
        failures.push({ kind: 'not held', problem, requests: [request_id], at });
      }
    }
    if (type.startsWith('network')) {
      for (const part of event.parts ?? [event]) if (part.cidr) cidrs.set(part.network, part.cidr);
    }
    if (/^(?:network|reservation)/.test(type)) changed.set(network, index);
  }
  return failures;
}

function isServable(cidr: string): boolean {
  const { family, prefixLength } = parseCidr(cidr)!;
  return prefixLength >= (family === 6 ? 64 : 1);
}

function isLarger(after = '', before = ''): boolean {
  const outer = parseCidr(after);
  const inner = parseCidr(before);
  return outer !== undefined && inner !== undefined && after !== before && contains(outer, inner);
}
