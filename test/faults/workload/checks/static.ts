import type { Failure } from '../failure.ts';
import { type Exchange, isSuccess } from '../history.ts';
import type { Json } from '../node.ts';
import { isSameVm, overlaps } from './ledger.ts';

const RESTORE = 'POST /api/v1/networks/{network}/restore';

/** Once a node has acknowledged the report of a static address, no later request to it allocates that address to another guest. */
export function checkStatic(exchanges: readonly Exchange[], log: readonly Json[]): Failure[] {
  const failures: Failure[] = [];
  const requests = new Map<string, Json>(exchanges.filter(isSuccess).map((exchange) => [exchange.id, exchange]));
  /** The last report of each living host, with its last inventory. */
  const reports = new Map<string, Json>();
  for (const event of log) {
    const { type, name, network, vm_id, mac, request_id, at } = event;
    if (type === 'host_reported') reports.set(name, { inventory: reports.get(name)?.inventory ?? [], ...event });
    if (type === 'host_declared_dead' || type === 'host_removed') reports.delete(name);
    const request = requests.get(request_id);
    if (type !== 'ip_allocated' || !request) continue;
    // A recovery records an address that is already in use, and an allocation without an owner may stand for the guest.
    if (request.requestBody?.reason === 'recover' || (!vm_id && !mac)) continue;
    // A restored network gets back the allocations that its deletion released, because their VMs may still use them.
    if (request.route === RESTORE && event.allocated_at !== undefined) continue;
    for (const report of reports.values()) {
      const isKnown = (requests.get(report.request_id)?.answered ?? Infinity) < request.sent;
      if (!isKnown || !report.networks.includes(network)) continue;
      for (const guest of report.inventory) {
        const taken = guest.addresses.find((address: Json) => overlaps(address, event) && address.mac !== mac);
        if (!taken || isSameVm(guest.vm_id, event.linked_uuid ?? vm_id)) continue;
        const problem = `${taken.ip} went to "${vm_id}" while it was the static address of "${guest.vm_id}"`;
        failures.push({ kind: 'two owners', problem, requests: [report.request_id, request_id], ip: taken.ip, at });
      }
    }
  }
  return failures;
}
