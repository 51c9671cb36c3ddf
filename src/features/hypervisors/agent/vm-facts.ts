// What the agent knows about a VM by itself. `ippool why` shows it while the service is unreachable.
import { nearestHostName } from '../../../base/net/host-name.ts';
import type { Agent } from './agent.ts';
import { cachedEntriesOf } from './entries.ts';
import { addressKeyOf, newRecord, type VmRecord, type VmState } from './record.ts';

export interface LocalVmFacts {
  readonly vm_id: string;
  readonly hostname: string | null;
  readonly state: VmState;
  readonly addresses: readonly {
    readonly ip: string;
    readonly mac: string;
    readonly is_leased: boolean;
    /** Why the dnsmasq of the address may not work. */
    readonly problem: string | null;
  }[];
  readonly starts_without_service: boolean;
  /** Why its last start was refused, unless the service already knows that. */
  readonly refusal: string | null;
}

/** @param text the ID, name, VMID, address, or MAC of a VM */
export function findLocalVms({ records, book, guests, settings, ownership }: Agent, text: string): LocalVmFacts[] {
  const wanted = new Set([text, text.toLowerCase(), nearestHostName(text)].filter((each) => each !== undefined));
  const isNamed = (...names: readonly (string | null | undefined)[]) => names.some((name) => name && wanted.has(name));
  const leased = new Set(book.segments.flatMap((segment) => segment.expiries().map(([key]) => key)));
  const refused = guests.unsentRefusals.filter(({ vm_id, hostname, macs }) => isNamed(vm_id, hostname, ...macs));
  const known = records.all.filter(({ id, hostname, view, definition, dhcp }) =>
    isNamed(id, hostname, view.vm.hostname, definition?.vmid, ...dhcp.flatMap(({ ip, mac }) => [ip, mac])),
  );

  return [...new Set([...known.map(({ id }) => id), ...refused.map(({ vm_id }) => vm_id)])].map((id) => {
    const record: VmRecord = records.find(id) ?? { ...newRecord(id), state: 'stopped' };
    const refusal = guests.unsentRefusals.find(({ vm_id }) => vm_id === id);
    return {
      vm_id: id,
      hostname: record.hostname ?? record.view.vm.hostname ?? refusal?.hostname ?? null,
      state: record.state,
      addresses: record.dhcp.map((entry) => ({
        ip: entry.ip,
        mac: entry.mac,
        is_leased: leased.has(addressKeyOf(entry)),
        problem: book.segments.find((segment) => segment.includes(entry))?.dnsmasqProblems[0] ?? null,
      })),
      starts_without_service: coversLastNics(cachedEntriesOf(record, settings.host, ownership) ?? [], record),
      refusal: record.state === 'running' ? null : (refusal?.text ?? null),
    };
  });
}

/** Whether the VM had NICs at its last start, and each of them has one of the entries. */
function coversLastNics(entries: VmRecord['dhcp'], { dhcp }: VmRecord): boolean {
  return dhcp.length > 0 && dhcp.every(({ mac }) => entries.some((entry) => entry.mac === mac));
}
