import type { AddressSpace } from '../../../../core/pool/address-space.ts';
import type { Allocation } from '../../../../core/pool/allocation/allocation.ts';
import { isOnHost } from '../../../../core/pool/decide/host.ts';
import type { Origin } from '../../../../core/pool/events/events.ts';
import { isOfGuest } from '../../../../core/pool/owner/link.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import { isSameHost } from '../../../../core/pool/owner/normalize.ts';
import type { HostReported } from '../../host-state/events.ts';
import type { FilterTriggered, StoredFilterFinding } from '../../host-state/filter.ts';
import type { InventoryGuest } from '../../host-state/inventory.ts';
import { describeGuest } from '../../holds/static-addresses.ts';

export interface ExplainedFinding extends StoredFilterFinding {
  /** The ID of the VM that has the address or MAC. */
  readonly owner?: string;
  /** The explanation. It names other VMs and hosts, so limited tokens must not see it. */
  readonly text: string;
}

type Reporter = Pick<HostReported, 'name' | 'inventory'>;

/** The Proxmox guest that a finding is about. An agent reports a running copy by its VMID. */
export function senderOf({ vm_id }: StoredFilterFinding, { name, inventory }: Reporter): InventoryGuest | undefined {
  return inventory?.find((guest) => guest.host === name && (guest.vm_id === vm_id || guest.vmid === vm_id));
}

/** Explains which guest used which address or MAC, who owns it, and whether it was blocked. @param networks the host's networks */
export function explain(finding: StoredFilterFinding, host: Reporter, networks: readonly Network[]): ExplainedFinding {
  const { vm_id, kind, vrf } = finding;
  const [own] = networks.flatMap((network) => [...network.linkedTo(vm_id), ...network.ofVm(vm_id)]);
  const { owner, whose } = ownerOf(
    finding,
    networks.filter((network) => network.vrf === vrf),
    own && nameOf(own),
  );
  const deed = kind === 'server' ? deedOf(finding) : `${deedOf(finding)}, which ${whose}`;
  const guest = own ? undefined : senderOf(finding, host);
  const sender = guest
    ? describeGuest(guest).replace(/^container/, 'Container')
    : `VM ${own ? nameOf(own) : vm_id} on ${host.name}`;
  const text = `${sender} ${deed}. ${filterOutcomeOf(finding)}`;
  return { ...finding, ...(owner && { owner }), text };
}

export function deedOf({ kind, mac, ip = '' }: StoredFilterFinding): string {
  if (kind === 'server') return 'sent DHCP offers or router advertisements';
  return kind === 'mac' ? `used the MAC ${mac}` : `used ${ip}`;
}

export function filterOutcomeOf({ blocked, past }: StoredFilterFinding): string {
  const outcome = blocked ? 'The port filter blocked it' : 'It was not blocked, because the port filter only reports';
  return past ? `${outcome}. That has not happened again for more than a minute` : outcome;
}

/**
 * Whether a host can know the VM that its finding names. False if the VM has addresses, but none on this host or in this host's networks.
 *
 * @param networks the IDs of the host's networks
 */
export function isCredible(
  { vm_id }: StoredFilterFinding,
  pool: AddressSpace,
  host: string,
  networks: readonly string[],
): boolean {
  const all = pool.ofVm(vm_id);
  return (
    all.length === 0 ||
    all.some(({ network, allocation }) => networks.includes(network.id) || isOnHost(allocation.attributes, host))
  );
}

/** An event for each finding that the host's previous report lacked. */
export function decideTriggers(
  before: HostReported | undefined,
  { name, filter = [], inventory = before?.inventory ?? [] }: HostReported,
  networks: readonly Network[],
  origin: Origin,
): FilterTriggered[] {
  const keyOf = ({ vm_id, kind, vrf, mac, ip, blocked }: StoredFilterFinding) =>
    [vm_id, kind, vrf, mac, ip, blocked].join();
  const known = new Set(before?.filter?.map(keyOf));
  return filter
    .filter((finding) => !known.has(keyOf(finding)))
    .map((finding) => {
      const { vm_id, kind, mac, ip = mac, owner, blocked, text } = explain(finding, { name, inventory }, networks);
      const details = { ...(kind !== 'server' && { used: ip }), ...(owner !== undefined && { owner }) };
      return { type: 'filter_triggered', name, vm_id, ...details, blocked, text, ...origin };
    });
}

interface Ownership {
  readonly owner?: string | undefined;
  readonly whose: string;
}

/** @param sender the name of the VM that has sent the packets */
function ownerOf(
  { vm_id, kind, mac, ip = '' }: StoredFilterFinding,
  networks: readonly Network[],
  sender: string | undefined,
): Ownership {
  for (const network of networks) {
    const other = kind === 'mac' && network.byMac(mac).find((each) => !isOfGuest(each, vm_id));
    if (other) return ownershipOf(other, sender);
    const offset = network.offsetOf(ip);
    if (offset === undefined) continue;
    const allocation = network.byOffset(offset);
    if (allocation) return ownershipOf(allocation, sender);
    if (ip === network.gatewayText) return { whose: 'is the gateway' };
    const [reservation] = network.reservationIndex.at(offset);
    const owner = reservation?.owner?.vm_id;
    if (reservation) {
      return { owner, whose: owner === undefined ? 'is reserved' : `is reserved for ${vmNamed(owner, owner, sender)}` };
    }
  }
  return { whose: 'is not allocated' };
}

function ownershipOf(allocation: Allocation, sender: string | undefined): Ownership {
  const { host, hostname = 'another device' } = allocation.attributes;
  const name = allocation.vm_id === '' ? hostname : vmNamed(allocation.vm_id, nameOf(allocation), sender);
  return { owner: allocation.vm_id, whose: `belongs to ${name}${host === undefined ? '' : ` on ${host}`}` };
}

function vmNamed(id: string, name: string, sender: string | undefined): string {
  return isSameHost(sender, name) ? `a separate VM with the ID ${id}` : `VM ${name}`;
}

function nameOf({ vm_id, attributes }: Allocation): string {
  return attributes.hostname ?? vm_id;
}
