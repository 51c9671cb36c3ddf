// Explains a VM that a user has entered without a MAC, and whose guest has therefore become a second VM of the same name.
import { hasStarted } from '../../../core/pool/allocation/epoch.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { additionalNicName } from '../../../core/pool/owner/nic-name.ts';
import { command, vrfFlagOf } from '../../../core/engine/wording/remedy.ts';
import type { VmDirectory } from '../vms/directory.ts';
import { addressesOfVm, type Vm } from '../vms/vm.ts';
import type { LinkFindings } from './finding.ts';
import type { WhySubject } from './subject.ts';

const lacksMac = ({ nics }: Vm) => nics.every(({ mac }) => mac === undefined);

/** Returns the command that takes an address from another VM, and gives it to `vm` as an additional address. */
export function claimCommand(vm: Vm, network: Network, ip: string): string {
  const name = additionalNicName(
    addressesOfVm(vm).flatMap((each) => (each.network === network ? each.allocation.nic : [])),
  );
  return command('allocation claim', ip, '--vm', vm.id, '--nic', name, '--force', ...vrfFlagOf(network.vrf));
}

/** Adds detail to a broken link if another VM with the same name explains it. The search is costly, so it is skipped for a healthy VM. */
export async function withNamesake(
  directory: VmDirectory,
  subject: WhySubject,
  findings: LinkFindings,
): Promise<LinkFindings> {
  const { scope, vm, network } = subject;
  const link = lacksMac(vm) ? 'mac' : 'dns';
  const finding = findings[link];
  if (finding?.status !== 'broken') return findings;

  for await (const slice of directory.list(scope, { network: network.id, name: vm.hostname ?? vm.id })) {
    const other = slice.find((each) => each.vm.id !== vm.id)?.vm;
    if (!other) continue;

    const [entered, started] = link === 'mac' ? [vm, other] : [other, vm];
    const where = other.host === undefined ? '' : ` on ${other.host}`;
    const text = `${finding.text}. VM ${other.id}${where} has the same name`;
    if (!lacksMac(entered) || !hasStarted(addressesOfVm(started))) return { ...findings, [link]: { ...finding, text } };

    const ips = addressesOfVm(entered).map((each) => each.network.ipAt(each.allocation.offset));
    const vrf = vrfFlagOf(network.vrf);
    const merge = `${command('vm delete', entered.id, ...vrf)} && ${command('vm set', started.id, '--ip', ips.join(), '--replace', ...vrf)}`;
    const [only = '', another] = ips;
    const choices =
      another === undefined
        ? `add ${only} to the guest with ${claimCommand(started, network, only)}. To replace its address instead, run: ${merge}`
        : `run: ${merge}`;
    const remedy = `${entered.id} was entered without a MAC, so its guest has become a second VM. If both are the same machine, ${choices}`;
    return {
      ...findings,
      [link]: { ...finding, text, remedy: link === 'dns' ? `${finding.remedy ?? ''}. ${remedy}` : remedy },
    };
  }
  return findings;
}
