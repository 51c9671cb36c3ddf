import { hostMeantBy } from '../../net/host-name.ts';
import type { Network } from '../../pool/network.ts';
import { factsOf } from '../../pool/table/record-cursor.ts';
import { AllocationCheck } from './allocations.ts';
import { type Finding, findingOf, type FindingSubject, MAX_SUBJECTS } from './finding.ts';

const HOST = factsOf('host');
/** The cost of decoding an allocation, in the units of a scan. */
const DECODE = 50;

/** The hosts whose agents have registered. */
export interface Agents {
  readonly all: ReadonlyMap<string, unknown>;
  isServed(network: string): boolean;
}

/** Finds the hosts that VMs are assigned to, but that have no agent. After each step, it yields the units of work done. */
export function* checkHosts(networks: readonly Network[], agents: Agents): Generator<number, Finding[], void> {
  const found = new Map<string, { subjects: [FindingSubject, ...FindingSubject[]]; isServed: boolean }>();
  for (const network of networks) {
    const check = new AllocationCheck(network);
    for (const step of network.scan(({ facts, hasVm }) => hasVm && (facts & HOST) !== 0)) {
      yield typeof step === 'number' ? step : DECODE;
      const host = typeof step === 'number' ? undefined : step.attributes.host;
      if (typeof step === 'number' || host === undefined || agents.all.has(host)) continue;
      const entry = found.get(host);
      const isServed = agents.isServed(network.id);
      if (!entry) found.set(host, { subjects: [check.subjectOf(step)], isServed });
      else {
        entry.isServed ||= isServed;
        if (entry.subjects.length < MAX_SUBJECTS) entry.subjects.push(check.subjectOf(step));
      }
    }
  }
  return [...found].map(([host, { subjects, isServed }]) => {
    const meant = hostMeantBy(host, [...agents.all.keys()]);
    const problem = `VMs are assigned to the host ${host}, but no agent has registered under that name`;
    const remedy =
      meant === undefined
        ? (['Set up that host, or move its VMs', `ippool vm list --host ${host}`] as const)
        : ([`Move the VMs if that host is ${meant}`, `ippool vm move --from ${host} --to ${meant} --force`] as const);
    const finding = findingOf('unknown_host', subjects, problem, remedy, { key: host });
    // Hosts without an agent are normal in a network that no agent serves.
    return isServed || meant !== undefined ? finding : { ...finding, severity: 'info' };
  });
}
