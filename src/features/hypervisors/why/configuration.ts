// Findings that follow from the configuration of a Proxmox guest.
import { isSameHost, isSameVm } from '../../../core/pool/owner/normalize.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { describeGuest, isConfiguredFor } from '../holds/static-addresses.ts';
import { guestConflictAt, guestProblemOf } from '../hosts/guest-problems.ts';
import type { Vm } from '../vms/vm.ts';
import { findGuests } from '../vms/vmids.ts';
import { brokenBy, brokenLink, type LinkFinding, type LinkFindings, skippedLink } from './finding.ts';
import type { Sources, WhySubject } from './subject.ts';

const LEFT_OUT = {
  ignored: ['has the tag ippool-ignore', 'Remove that tag if it should get an address'],
  no_hookscript: ['has no hookscript', 'Set the hookscript, or run ippool setup proxmox --all-guests on each node'],
  template: ['is a template', 'Clone it, and ask about the clone'],
  other_link: [
    'has no NIC on a bridge or VLAN that ippool serves there',
    'Check the bridge and the VLAN tag of its NICs, or add that bridge or VLAN with ippool setup proxmox --bridge BRIDGE',
  ],
  no_request: [
    'has neither ip=dhcp nor a static address in a network that ippool serves',
    'Set ip=dhcp on its NIC if it should get an address',
  ],
} as const;

/** Explains why a guest is not served as configured. A guest without an address is also looked up by its VMID or name. */
export function configurationLink({ hosts, visibility }: Sources, scope: Scope, vm: Vm): LinkFinding | undefined {
  if (isLimited(scope)) return undefined;

  const id = vm.linkedUuid ?? vm.id;
  const isEmpty = vm.nics.length === 0;
  const guests = findGuests(
    hosts,
    ({ vm_id, vmid, name }) => isSameVm(vm_id, id) || (isEmpty && (vmid === id || isSameHost(name, id))),
  );

  const findings = guests.flatMap((guest) => {
    const networks = (guest.addresses ?? []).flatMap(({ ip, vrf }) => visibility.containing(scope, ip, vrf));
    const problem = guestProblemOf(hosts, guest, networks);
    if (!problem) return [];
    const kind = problem.kind === 'stopped_copy' ? 'stopped_copy' : 'unserved_guest';
    return brokenBy(kind, scope, problem.text, 'The guest cannot be served');
  });
  if (findings.length > 0) return findings.find(({ kind }) => kind !== 'stopped_copy') ?? findings[0];

  if (!isEmpty) return undefined;
  // Prefer guests that are not templates, because a clone can have the name of its template.
  const others = guests.filter((guest) => guest.skipped !== 'template');
  for (const guest of others.length > 0 ? others : guests) {
    const reason = guest.skipped ?? guest.left_out;
    if (reason === undefined) continue;
    const [cause, remedy] = LEFT_OUT[reason];
    return brokenLink('left_out', `Nothing is allocated, because ${describeGuest(guest)} ${cause}`, remedy);
  }
  return undefined;
}

/** Returns the findings that replace the usual ones when a guest has configured the address statically. */
export function staticLinks({ hosts }: Sources, subject: WhySubject, { lease }: LinkFindings): LinkFindings {
  const { scope, network, allocation, ip, host = '' } = subject;
  const conflict = guestConflictAt(hosts, network, allocation.offset);
  const isStatic = isConfiguredFor(hosts, network, allocation.offset, allocation.attributes.mac);
  // If a probe was answered, keep that finding, because the answer may have come from another device.
  const isAnswered = typeof hosts.guests.get(host)?.at({ vrf: network.vrf, ip })?.answer === 'string';
  return {
    ...(conflict !== undefined && {
      allocation: brokenBy('unserved_guest', scope, conflict, `Another guest claims ${ip}`),
    }),
    ...(isStatic && lease && !isAnswered && { lease: skippedLink(`${ip} is static, so it needs no lease`) }),
  };
}
