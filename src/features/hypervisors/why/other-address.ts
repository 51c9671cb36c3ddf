// Explains a guest that uses an unallocated address instead of its own.
import type { Network } from '../../../core/pool/network/network.ts';
import { isPoolEvent } from '../../../core/pool/reducer.ts';
import type { HostTable } from '../host-state/table.ts';
import { keepsDhcp } from '../holds/idle-addresses.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { isUnused, keepDhcpAdvice, replaceCommand, wrongLeaseOf } from '../hosts/other-leases.ts';
import type { DeletionSource } from '../vms/last-deletion.ts';
import type { Vm } from '../vms/vm.ts';
import type { SeenDevices } from './conflicts.ts';
import { ago, brokenLink, type LinkFindings } from './finding.ts';
import type { WhySubject } from './subject.ts';

/** Returns advice on how to give an address back to a VM. Undefined unless the address is free and the VM has had it before. */
export async function formerAddressRemedy(
  { history, visibility }: DeletionSource,
  scope: Scope,
  vm: Vm,
  network: Network,
  ip: string,
): Promise<string | undefined> {
  if (!isUnused(network, ip)) return undefined;
  const vrf = vrfFlagOf(network.vrf);
  for await (const { event } of history.search({ types: ['ip_released'], vm_id: vm.id, ip, vrf: network.vrf })) {
    if (!isPoolEvent(event) || event.type !== 'ip_released' || event.floating) continue;
    if (!visibility.canSeeEvent(scope, event)) continue;
    const giveBack = event.nic.includes('#')
      ? command('allocate', '--vm', vm.id, '--nic', event.nic, '--network', network.cidrText, '--ip', ip, ...vrf)
      : command('vm set', vm.id, '--ip', ip, '--replace', ...vrf);
    return `The VM had ${ip} before, and it is still free. Remove it in the guest, or give it back to the VM: ${giveBack}`;
  }
  return undefined;
}

/** If the lease of a running guest is in doubt, adds the unallocated address at which an agent has last seen that guest. */
export async function withOtherAddress(
  sources: DeletionSource & { readonly sightings: SeenDevices },
  subject: WhySubject,
  findings: LinkFindings,
): Promise<LinkFindings> {
  const { hosts, sightings } = sources;
  const { scope, vm, network, allocation, ip, host = '', now } = subject;
  const { lease } = findings;
  const state = hosts.guests.get(host)?.at({ vrf: network.vrf, ip });
  if (lease?.remedy === undefined || state?.guest !== 'running' || wrongLeaseOf(state)) return findings;
  const isUnallocated = (address: string) => {
    const offset = network.offsetOf(address);
    return offset !== undefined && !network.byOffset(offset);
  };
  const seen = sightings
    .straysOf(network, allocation.attributes.mac ?? '')
    .find(({ resource }) => isUnallocated(resource.ip));
  if (!seen) return findings;
  const other = seen.resource.ip;
  const remedy =
    (await formerAddressRemedy(sources, scope, vm, network, other)) ?? otherAddressRemedy(hosts, subject, other);
  const text = `${lease.text}. The guest was seen at ${other} ${ago(seen.seen_at, now)}`;
  // Without a probe, a guest with an earlier lease may have both addresses.
  const isWrong = lease.kind === 'silent_guest' || state.answer === null;
  return { ...findings, lease: isWrong ? brokenLink('other_address', text, remedy) : { ...lease, text, remedy } };
}

function otherAddressRemedy(hosts: HostTable, subject: WhySubject, other: string): string {
  const { network, ip, host = '' } = subject;
  const change = `If ${other} is static, change it in the guest to DHCP or to ${ip}`;
  const server = keepsDhcp(hosts, host, network)
    ? []
    : [`If it comes from another DHCP server: ${keepDhcpAdvice(hosts, host)}`];
  const keep = isUnused(network, other) ? [`To let the VM keep ${other}, run: ${replaceCommand(subject, other)}`] : [];
  return [change, ...server, ...keep].join('. ');
}
