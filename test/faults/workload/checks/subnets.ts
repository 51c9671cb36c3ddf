import { enclosingNetwork, overlaps } from '../../../../src/base/net/cidr.ts';
import type { Failure } from '../failure.ts';
import type { Json } from '../node.ts';
import { Ledger, type Tenure } from './ledger.ts';

/** Nobody has an address in the subnet of another owner. A guest keeps the prefix length that its network had when it got the address. */
export function checkSubnets(log: readonly Json[]): Failure[] {
  const lengths = new Map<string, number>();
  const lengthsAt = log.map((event) => {
    if (/^network(?:_added|_updated|s_reshaped)$/.test(event.type)) {
      for (const part of event.parts ?? [event]) lengths.set(part.network, part.subnet_length);
    }
    return lengths.get(event.network);
  });
  const subnetOf = ({ event, from }: Tenure) => enclosingNetwork(`${event.ip}/${lengthsAt[from] ?? 32}`)!;
  const tenures = new Ledger(log).tenures.filter(({ event }) => !event.ip.includes(':'));
  for (const one of tenures.filter(({ from }) => lengthsAt[from] !== undefined)) {
    const isConcurrent = (other: Tenure) => other.vrf === one.vrf && other.from < one.until && one.from < other.until;
    const other = tenures.find((each) => each !== one && isConcurrent(each) && overlaps(subnetOf(one), subnetOf(each)));
    if (!other) continue;
    const { ip, vm_id, request_id } = one.event;
    const problem = `${other.event.ip} of "${other.event.vm_id}" overlaps the subnet of ${ip} of "${vm_id}"`;
    return [{ kind: 'two owners', problem, ip, requests: [request_id, other.event.request_id] }];
  }
  return [];
}
