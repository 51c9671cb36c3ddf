import type { IpAllocated } from '../../../src/core/pool/events/events.ts';
import type { Grant } from './service/ledger.ts';
import type { Site } from './site.ts';

/**
 * Finds an address that a start has allocated, although its host has no trace of the domain and does not report it as missing. An
 * operator's allocations do not count, because they may be waiting for their domains. Nor do those of a host whose disk was full,
 * because it could not note its starts.
 */
export function findLeak({ service, spots, contact }: Site): Grant | undefined {
  const { ledger, starts } = service;
  const isFromStart = ({ ip, host }: Grant) => {
    const events = ledger.log.filter((event) => event.ip === ip) as IpAllocated[];
    const [first, ...later] = events.slice(events.findLastIndex(({ type }) => type === 'ip_allocated'));
    return starts.has(first?.request_id ?? '') && [first, ...later].every((event) => event?.actor === host);
  };
  for (const { machine, domain } of spots) {
    if (machine.isGone || domain.isListed || domain.hidden || domain.file) continue;
    if (contact.hadFullDisk(machine)) continue;
    const { uuid } = domain.vm;
    const leak = ledger.grantsOf(uuid).find((grant) => grant.host === machine.host && isFromStart(grant));
    if (leak && !ledger.isReportedMissing(machine.host, uuid)) return leak;
  }
  return undefined;
}
