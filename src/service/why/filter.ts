import { foldVm } from '../../pool/uuid.ts';
import { shellWord } from '../../shell-quote.ts';
import type { FilterFinding } from '../../system/hosts/filter.ts';
import { isLimited, type Scope } from '../core/scope.ts';
import { networksOf } from '../hosts/bindings.ts';
import { exemptIdsOf } from '../hosts/filter/exemptions.ts';
import { deedOf, explain, outcomeOf, senderOf } from '../hosts/filter/findings.ts';
import type { Vm } from '../vms/vm.ts';
import { ASK_OPERATOR, broken, type Finding, ok, skipped } from './finding.ts';
import type { Sources } from './subject.ts';

/** What the port filters have found about a VM: its guest uses what is not its own, or another guest uses its address or MAC. */
export function filterLinks({ hosts, statuses, visibility }: Sources, scope: Scope, vm: Vm): Finding[] {
  const addresses = vm.nics.flatMap((nic) => nic.addresses);
  // A limited token must not learn about another tenant's VM with the same ID.
  if (isLimited(scope) && addresses.length === 0) return [];
  const isSender = ({ vm_id, vrf }: FilterFinding) =>
    vm_id === foldVm(vm.linkedUuid ?? vm.id) &&
    (!isLimited(scope) || addresses.some(({ network }) => network.vrf === vrf));
  const isOwner = ({ kind, vrf, mac, ip }: FilterFinding) =>
    addresses.some(
      ({ network, allocation: { offset, attributes } }) =>
        network.vrf === vrf && (kind === 'mac' ? attributes.mac === mac : network.ipAt(offset) === ip),
    );

  const links =
    exemptIdsOf(hosts, vm.id, addresses).length > 0 ? [skipped('The VM is exempt from the port filter')] : [];
  for (const host of hosts.all.values()) {
    const findings = host.report.filter?.filter((finding) => isSender(finding) || isOwner(finding)) ?? [];
    if (findings.length === 0 || statuses.statusOf(scope, host).status !== 'online') continue;
    for (const finding of findings) {
      const hasSent = isSender(finding);
      const text = isLimited(scope)
        ? `${hasSent ? 'The' : 'Another'} guest ${deedOf(finding)}. ${outcomeOf(finding)}`
        : explain(finding, host.report, networksOf(visibility, scope, host)).text;
      const sender = senderOf(finding, host.report)?.vmid ?? finding.vm_id;
      if (hasSent) links.push(broken(text, remedyOf(finding)));
      else if (finding.blocked) links.push(ok(text));
      else links.push(broken(text, isLimited(scope) ? ASK_OPERATOR : `Run ippool why ${shellWord(sender)}`));
    }
  }
  return links;
}

function remedyOf({ kind, vm_id }: FilterFinding): string {
  if (kind === 'mac') return 'Give that NIC a MAC of its own';
  const correction = kind === 'server' ? 'Stop that server in the guest' : 'Remove that address in the guest';
  return `${correction}. If the VM is a router or a DHCP server, run ippool exemption add ${shellWord(vm_id)}`;
}
