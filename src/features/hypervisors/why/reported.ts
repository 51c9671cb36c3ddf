// The problems that agents report about single VMs, such as a lost address.
import { hostProblemsOf, isAboutLoss } from '../../../api/values/host-problems.ts';
import type { HostProblem } from '../../../api/values/problem-details.ts';
import { reportedProblem } from '../../../api/values/released-sentences.ts';
import { nearestHostName } from '../../../base/net/host-name.ts';
import { isSameHost, isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { HostTable } from '../host-state/table.ts';
import { isLimited, type Scope } from '../../../core/engine/scope/scope.ts';
import type { Vm } from '../vms/vm.ts';
import type { LinkFinding } from './finding.ts';

/** Finds what agents say about a VM. A VM that has lost its only address is not in the pool, so its name counts too. */
export function reportedLinks(hosts: HostTable, scope: Scope, vm: Vm): LinkFinding[] {
  const isInPool = vm.nics.length > 0;
  const isAboutVm = ({ kind, vm_id: id, hostname }: HostProblem) => {
    // Skip a problem about a second guest of a VM in the pool, because conflicts.ts explains it.
    if (id === undefined || (isInPool && kind === 'second_guest')) return false;
    if (isSameVm(id, vm.linkedUuid ?? vm.id) || isSameVm(id, vm.id)) return true;
    return !isInPool && isSameHost(hostname, nearestHostName(vm.id) ?? vm.id);
  };

  const links: LinkFinding[] = [];
  for (const [name, { report, death }] of hosts.all) {
    // Another tenant may have a VM with the same ID.
    if (death || (isLimited(scope) && name !== scope.host)) continue;
    for (const problem of hostProblemsOf(report).filter(isAboutVm)) {
      const { cause: text, remedy } = reportedProblem(problem.text);
      const finding = { text, remedy: remedy ?? `See journalctl -u ippool-agent on ${name}`, headline: text };
      if (!isAboutLoss(problem)) {
        links.push({ ...finding, status: 'broken', kind: 'reported_by_agent' });
      } else if (problem.kind === 'lost_address') {
        links.push({ ...finding, status: 'broken', kind: 'lost_address' });
      } else if (!isInPool || name === vm.host) {
        links.push({ ...finding, status: isInPool ? 'unknown' : 'broken', kind: 'changed_address' });
      }
    }
  }
  return links;
}
