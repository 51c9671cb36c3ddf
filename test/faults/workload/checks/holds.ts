import type { Failure } from '../failure.ts';
import type { Json } from '../node.ts';
import { isSameVm, overlaps } from './ledger.ts';

/**
 * Follows the hosts and holds of a log. A lease that an agent serves must be held when it expires, and a held address must go to no
 * other VM. Like the ledger, it shares no rule with the service.
 */
export class Holds {
  readonly failures: Failure[] = [];
  /** How many leases have expired while an agent served them. */
  expiries = 0;
  readonly #log: readonly Json[];
  /** For each host, the networks that it serves or still has guests in, each with the index in the log since which it has done so. */
  readonly #served = new Map<string, Map<string, number>>();
  /** The index of the last event about each address. */
  readonly #changed = new Map<string, number>();
  #open: Json[] = [];

  constructor(log: readonly Json[]) {
    this.#log = log;
    for (const [index, event] of log.entries()) {
      if (event.type === 'ip_released' && event.reason === 'expired') this.#checkExpiry(event, index);
      if (event.type === 'ip_allocated') this.#checkGrant(event);
      if (event.type === 'ip_adopted' && !isSameVm(event.from.vm_id, event.vm_id)) this.#checkGrant(event);
      if (event.before?.linked_uuid === null) this.#checkGrant(event);
      this.#follow(event, index);
    }
  }

  #follow(event: Json, index: number): void {
    const { type, name, network } = event;
    if (event.ip) this.#changed.set(`${network} ${event.ip}`, index);
    if (type === 'host_reported') {
      const before = this.#served.get(name);
      const networks: string[] = [...event.networks, ...(event.former_networks ?? [])];
      this.#served.set(name, new Map(networks.map((id) => [id, before?.get(id) ?? index])));
    }
    if (type === 'host_declared_dead' || type === 'host_removed') this.#served.delete(name);
    if (type === 'reservation_added' && event.held_for) this.#open.push(event);
    if (type === 'reservation_removed') {
      this.#open = this.#open.filter((hold) => hold.network !== network || hold.reservation !== event.reservation);
    }
    if (type === 'network_removed' || type === 'networks_reshaped') {
      this.#open = this.#open.filter((hold) => ![network, ...(event.merged ?? [])].includes(hold.network));
    }
  }

  #checkExpiry({ network, ip, end_ip, vm_id, mac, floating, host, at }: Json, index: number): void {
    // A host that has registered since the last change of the lease may have done so after the expiry was decided.
    const since = this.#served.get(host)?.get(network) ?? Infinity;
    if (!vm_id || !mac || floating || end_ip || since > (this.#changed.get(`${network} ${ip}`) ?? 0)) return;
    this.expiries++;
    const isItsHold = (event: Json) =>
      event.at === at && event.network === network && event.range === ip && event.held_for?.includes(host);
    if (this.#log.slice(index).some(isItsHold)) return;
    const problem = `${ip} of "${vm_id}" expired without a hold for ${host}`;
    this.failures.push({ kind: 'not held', problem, requests: ['expiry'], ip, at });
  }

  #checkGrant(event: Json): void {
    const { network, ip, vm_id, request_id, at } = event;
    for (const hold of this.#open) {
      if (
        hold.network !== network ||
        !overlaps({ ip: hold.range }, event) ||
        isSameVm(hold.vm_id, event.linked_uuid ?? vm_id)
      ) {
        continue;
      }
      if (!hold.held_for.some((host: string) => this.#served.get(host)?.has(network))) continue;
      const problem = `${ip} went to "${vm_id}" while it was held for "${hold.vm_id}"`;
      this.failures.push({ kind: 'not held', problem, requests: [hold.request_id, request_id], ip, at });
    }
  }
}
