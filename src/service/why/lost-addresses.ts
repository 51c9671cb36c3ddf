import { reportedProblem } from '../../base/remedy.ts';
import { vmWithLossIn } from '../../guest/lost-address-words.ts';
import { nearestHostName } from '../../net/host-name.ts';
import { isSameHost, isSameVm } from '../../pool/owner/normalize.ts';
import type { HostTable } from '../../system/hosts/table.ts';
import { isLimited, type Scope } from '../core/scope.ts';
import type { Vm } from '../vms/vm.ts';
import { brokenLink, type LinkFinding, unknownLink } from './finding.ts';

/** Finds the addresses that a VM has lost according to its agent. A VM without a new address is not in the pool, so its name counts too. */
export function lostAddressLinks(hosts: HostTable, scope: Scope, vm: Vm): LinkFinding[] {
  const isInPool = vm.nics.length > 0;
  const isAboutVm = (problem: string) => {
    const named = vmWithLossIn(problem);
    if (!named) return false;
    return (
      isSameVm(named.id, vm.linkedUuid ?? vm.id) ||
      (!isInPool && isSameHost(named.hostname, nearestHostName(vm.id) ?? vm.id))
    );
  };
  const reporters = isInPool ? [vm.host ?? ''] : [...hosts.all.keys()];
  return (
    reporters
      // Another tenant may have a VM with the same ID.
      .filter((name) => !hosts.isDead(name) && (!isLimited(scope) || name === scope.host))
      .flatMap((name) => hosts.all.get(name)?.report.problems.filter(isAboutVm) ?? [])
      .map((problem) => {
        const { cause, remedy = '' } = reportedProblem(problem);
        return isInPool ? unknownLink(cause, remedy) : brokenLink(cause, remedy);
      })
  );
}
