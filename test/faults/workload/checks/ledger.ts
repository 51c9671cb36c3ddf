import { parseAddress } from '../../../../src/base/net/address.ts';
import { contains, parseCidr } from '../../../../src/base/net/cidr.ts';
import type { Failure } from '../failure.ts';
import type { Json } from '../node.ts';

/** A stretch of the log in which one owner has an address, or a range, on the same terms. */
export interface Tenure {
  /** The event that began it, with the VRF that the address was in. */
  readonly event: Json;
  readonly vrf: string;
  /** Indexes in the log: of that event, and of the one that ended it. Infinity: it has not ended. */
  readonly from: number;
  until: number;
}

export const isSameVm = (a: string | null, b: string | null): boolean =>
  (a ?? '').toLowerCase() === (b ?? '').toLowerCase();

/** Whether an ID names the owner of an event, or the domain to which it is linked. */
export const isOfVm = ({ vm_id, linked_uuid = vm_id }: Json, id: string | null): boolean =>
  isSameVm(vm_id, id) || isSameVm(linked_uuid, id);

/** Whether the address or range of an event includes that of another, at least in part. */
export function overlaps(a: Json, b: Json): boolean {
  if (a.end_ip === undefined && b.end_ip === undefined) return a.ip === b.ip;
  const first = ({ ip }: Json) => parseAddress(ip)!.value;
  const last = ({ ip, end_ip }: Json) => parseAddress(end_ip ?? ip)!.value;
  return first(a) <= last(b) && first(b) <= last(a);
}

/**
 * Who had which address when, according to the log. It is naive on purpose, and shares no rule with the service: an owner keeps
 * an address until an event takes it from that very owner.
 */
export class Ledger {
  readonly tenures: Tenure[] = [];
  readonly failures: Failure[] = [];
  readonly open = new Set<Tenure>();
  /** The last event, or part of one, that has the settings of each network. */
  readonly #networks = new Map<string, Json>();

  constructor(log: readonly Json[]) {
    for (const [index, event] of log.entries()) {
      const vrf = event.vrf ?? 'default';
      if (event.type === 'ip_allocated') this.#begin(event, vrf, index);
      if (event.type === 'ip_released') this.#release(event, vrf, index);
      if (event.type === 'ip_updated' || event.type === 'ip_adopted') {
        this.#end(event, event.from ?? event, vrf, index);
        this.#begin(event, vrf, index);
      }
      if (event.type === 'networks_reshaped' && event.to_vrf) this.#move(event, vrf, index);
      if (event.type === 'network_removed' && event.request_id === 'expiry') this.#checkExpiry(event);
      if (/^network(?:_added|_updated|s_reshaped)$/.test(event.type)) {
        for (const part of event.parts ?? [event]) this.#networks.set(part.network, part);
      }
    }
  }

  #checkExpiry({ network, cidr, at }: Json): void {
    const { status, expires_at, request_id } = this.#networks.get(network) ?? {};
    if (status === 'reserved' && expires_at <= at) return;
    const problem = `${cidr} expired, although it was not a reserved network whose end had passed`;
    this.failures.push({ kind: 'lost', problem, requests: [request_id] });
  }

  #begin(event: Json, vrf: string, from: number): void {
    for (const other of this.open) {
      if (other.vrf !== vrf || !overlaps(other.event, event)) continue;
      const problem = `${event.ip} went to "${event.vm_id}" while "${other.event.vm_id}" had it`;
      const requests = [other.event.request_id, event.request_id];
      if (!isSameVm(other.event.vm_id, event.vm_id)) {
        this.failures.push({ kind: 'two owners', problem, requests, ip: event.ip });
      }
    }
    const tenure = { event, vrf, from, until: Infinity };
    this.tenures.push(tenure);
    this.open.add(tenure);
  }

  #end({ ip }: Json, owner: Json, vrf: string, index: number): Tenure | undefined {
    const tenure = [...this.open].find(
      ({ event, ...its }) => its.vrf === vrf && event.ip === ip && isSameVm(event.vm_id, owner.vm_id),
    );
    if (!tenure) return undefined;
    tenure.until = index;
    this.open.delete(tenure);
    return tenure;
  }

  #release(event: Json, vrf: string, index: number): void {
    const granted = this.#end(event, event, vrf, index)?.event;
    if (!granted || event.reason !== 'expired' || granted.expires_at <= event.at) return;
    const problem = `${event.ip} of "${event.vm_id}" expired before the end of its lease`;
    this.failures.push({ kind: 'lost', problem, requests: [granted.request_id], ip: event.ip });
  }

  #move({ cidr, to_vrf }: Json, vrf: string, index: number): void {
    for (const { event, ...its } of [...this.open]) {
      if (its.vrf !== vrf || !contains(parseCidr(cidr)!, parseAddress(event.ip)!)) continue;
      this.#end(event, event, vrf, index);
      this.#begin(event, to_vrf, index);
    }
  }
}
