import type { Network } from '../../../core/pool/network/network.ts';
import { isSameHost, isSameVm } from '../../../core/pool/owner/normalize.ts';
import { foldVm } from '../../../base/uuid.ts';
import { shellWord } from '../../../base/shell-quote.ts';
import type { StoredFilterFinding } from '../host-state/filter.ts';
import type { InventoryGuest } from '../host-state/inventory.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import { boundNetworksOf } from '../hosts/bindings.ts';
import { exemptIdsOf } from '../hosts/filter/exemptions.ts';
import { deedOf, explain, filterOutcomeOf, senderOf } from '../hosts/filter/findings.ts';
import { findWrongLease } from '../hosts/other-leases.ts';
import type { DeletionSource } from '../vms/last-deletion.ts';
import type { Vm } from '../vms/vm.ts';
import {
  ASK_OPERATOR,
  brokenLink,
  ifUnrepaired,
  type LinkFinding,
  okLink,
  skippedLink,
  unknownLink,
} from './finding.ts';
import { claimCommand } from './namesakes.ts';
import { formerAddressRemedy } from './other-address.ts';
import type { Sources } from './subject.ts';

/** Returns the port filters' findings about a VM: its guest uses a foreign address or MAC, or another guest uses its address or MAC. */
export async function filterLinks(sources: Sources & DeletionSource, scope: Scope, vm: Vm): Promise<LinkFinding[]> {
  const { hosts, statuses, visibility } = sources;
  const addresses = vm.nics.flatMap((nic) => nic.addresses);
  // A limited token must not learn about another tenant's VM with the same ID.
  if (isLimited(scope) && addresses.length === 0) return [];

  const isSender = ({ vm_id, vrf }: StoredFilterFinding) =>
    vm_id === foldVm(vm.linkedUuid ?? vm.id) &&
    (!isLimited(scope) || addresses.some(({ network }) => network.vrf === vrf));
  const isOwner = ({ kind, vrf, mac, ip }: StoredFilterFinding, host: string) =>
    addresses.some(
      ({ network, allocation: { offset, attributes } }) =>
        network.vrf === vrf &&
        hosts.serves(host, network.id) &&
        (kind === 'mac' ? attributes.mac === mac : network.ipAt(offset) === ip),
    );

  const links =
    exemptIdsOf(hosts, vm.id, addresses).length > 0 ? [skippedLink('The VM is exempt from the port filter')] : [];
  for (const host of hosts.all.values()) {
    const findings =
      host.report.filter?.filter((finding) => isSender(finding) || isOwner(finding, host.report.name)) ?? [];
    if (findings.length === 0 || statuses.statusOf(scope, host, false).status !== 'online') continue;

    for (const finding of findings) {
      const hasSent = isSender(finding);
      const networks = boundNetworksOf(visibility, scope, host);
      const { vrf, mac, ip = '', blocked, past } = finding;
      const network = networks.find((each) => each.vrf === vrf && each.offsetOf(ip) !== undefined);
      const lease = network && (hasSent || !isLimited(scope)) ? findWrongLease(hosts, network, mac, ip) : undefined;
      const deed = isLimited(scope)
        ? `${hasSent ? 'The' : 'Another'} guest ${deedOf(finding)}. ${filterOutcomeOf(finding)}`
        : explain(finding, host.report, networks).text;
      const text = lease ? `${deed}. The DHCP server ${lease.server} gave it ${ip}` : deed;

      const guest = senderOf(finding, host.report);
      const fault = (remedy: string): LinkFinding => ({
        ...(past
          ? { ...unknownLink(`Past: ${text}`, ifUnrepaired(remedy)), kind: 'filtered_before' }
          : brokenLink(lease ? 'other_lease' : 'filtered', text, remedy)),
        ...(!isLimited(scope) && { headline: text }),
        cause: lease ? `${mac} ${ip}` : finding.vm_id,
        isEffect: !hasSent || lease !== undefined,
      });

      if (hasSent) {
        links.push(fault(lease?.remedy ?? (await remedyOf(sources, scope, vm, finding, network))));
      }
      // A copy has the ID of its original, so its VMID leads to this same chain.
      else if (!isLimited(scope) && guest && isSameVm(guest.vm_id, vm.linkedUuid ?? vm.id)) {
        links.push({ ...fault(runningCopyRemedy(guest)), isEffect: false });
      } else if (blocked) {
        links.push(okLink(text));
      } else {
        links.push(
          fault(isLimited(scope) ? ASK_OPERATOR : `Run ippool why ${shellWord(guest?.vmid ?? finding.vm_id)}`),
        );
      }
    }
  }
  return links;
}

/** @param network the network that contains the finding's address */
async function remedyOf(
  sources: DeletionSource,
  scope: Scope,
  vm: Vm,
  { kind, vm_id, ip = '' }: StoredFilterFinding,
  network: Network | undefined,
): Promise<string> {
  if (kind === 'mac') return 'Give that NIC a MAC of its own';
  const exempt = `If the VM is a router or a DHCP server, run ${command('exemption add', vm_id)}`;
  if (kind === 'server') return `Stop that server in the guest. ${exempt}`;
  const remove = 'Remove that address in the guest';
  if (!network || vm.nics.length === 0) return `${remove}. ${exempt}`;
  const former = await formerAddressRemedy(sources, scope, vm, network, ip);
  if (former !== undefined) return former;
  const offset = network.offsetOf(ip);
  const owner = isLimited(scope) || offset === undefined ? undefined : network.byOffset(offset);
  if (owner && owner.attributes.mac === undefined && isSameHost(vm.hostname, owner.vm_id)) {
    return `${ip} was allocated to the name of the guest instead of its ID. To give it to the guest, run: ${claimCommand(vm, network, ip)}`;
  }
  const allocate = (...flags: string[]) =>
    command('allocate', '--network', network.cidrText, ...vrfFlagOf(network.vrf), ...flags);
  const floating = allocate('--vm', vm.id, '--nic', 'vip', '--ip', ip, '--floating');
  const range = allocate('--ip', 'FIRST', '--count', 'SIZE');
  return `${remove}. If VMs share it, it must be floating: ${floating}. A pool, as for MetalLB, must be an allocated range: ${range}. ${exempt}`;
}

/** A Proxmox guest that was restored beside its original has the original's UUID or MACs. */
function runningCopyRemedy({ kind, vmid }: InventoryGuest): string {
  const stop = `${kind === 'VM' ? 'qm' : 'pct'} stop ${vmid}`;
  return `Stop the copy with ${stop}. Then destroy it, or give it new MACs${kind === 'VM' ? ' and a new UUID' : ''}`;
}
