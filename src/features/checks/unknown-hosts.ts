import { hostMeantBy } from '../../base/net/host-name.ts';
import { isStartedByScript, resemblesAgent } from '../../core/pool/allocation/script-hosts.ts';
import type { Network } from '../../core/pool/network/network.ts';
import { factMaskOf } from '../../core/pool/table/record-cursor.ts';
import { misspelledHostRemedy, scriptHostRemedy } from '../../base/remedy.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { AllocationCheck } from './allocations.ts';
import { type CheckFinding, findingOf, type FindingSubject, MAX_SUBJECTS } from './finding.ts';

const HOST = factMaskOf('host');
/** The cost of decoding an allocation, in the units of a scan. */
const DECODE = 50;

/** The hosts whose agents have registered. */
export interface Agents {
  readonly all: ReadonlyMap<string, unknown>;
}

/** Finds the hosts that VMs are assigned to, but that lack the agent which they need. After each step, it yields the units of work done. */
export function* checkHosts(networks: readonly Network[], agents: Agents): Generator<number, CheckFinding[], void> {
  const found = new Map<string, [FindingSubject, ...FindingSubject[]]>();
  const withScripts = new Set<string>();
  const withLifetimes = new Set<string>();
  for (const network of networks) {
    const check = new AllocationCheck(network);
    for (const step of network.scan(({ facts, hasVm }) => hasVm && (facts & HOST) !== 0)) {
      yield typeof step === 'number' ? step : DECODE;
      const host = typeof step === 'number' ? undefined : step.attributes.host;
      if (typeof step === 'number' || host === undefined || agents.all.has(host)) continue;

      if (isStartedByScript({ network, allocation: step })) withScripts.add(host);
      if (step.attributes.lifetime !== undefined) withLifetimes.add(host);
      const subjects = found.get(host);
      if (!subjects) found.set(host, [check.subjectOf(step)]);
      else if (subjects.length < MAX_SUBJECTS) subjects.push(check.subjectOf(step));
    }
  }

  for (const host of withScripts) if (!resemblesAgent(host, agents.all.keys())) found.delete(host);

  return [...found].map(([host, subjects]) => {
    const meant = hostMeantBy(host, [...agents.all.keys()]);
    const problem = `VMs are assigned to the host ${host}, but no agent has registered under that name`;
    const [remedy, command] =
      meant === undefined || withLifetimes.has(host)
        ? [
            withLifetimes.has(host) ? scriptHostRemedy(meant) : 'If the name is wrong, move its VMs',
            `ippool vm list --host ${shellWord(host)}`,
          ]
        : [misspelledHostRemedy(meant), `ippool vm move --from ${shellWord(host)} --to ${shellWord(meant)} --force`];
    return findingOf('unknown_host', subjects, problem, [remedy, command], { key: host });
  });
}
