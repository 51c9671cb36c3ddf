// The texts that explain why a listed address is not recorded, and what to do about it.
import type { PoolError } from '../../base/errors.ts';
import { parseCidr } from '../../base/net/cidr.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { Core } from '../engine/core.ts';
import type { Scope } from '../engine/scope/scope.ts';
import { command, vrfFlagOf } from '../engine/wording/remedy.ts';
import type { Allocation } from '../pool/allocation/allocation.ts';
import { AllocationIds } from '../pool/allocation/derived-id.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { coolingAt } from '../pool/space/network-pools.ts';
import { factKeyOf, type FactSource, type ListFact, statesAddress } from './facts.ts';
import type { LocatedEntry, ReceivedList } from './list.ts';

type Problem = NonNullable<ListFact['problem']>;

const NAME_ADVICE =
  'Add --name to that command, with the name by which hooks ask for the network, or with default if they name none';

export function noNetworkProblem({ core, scope }: ReceivedList, { entry, fact }: LocatedEntry): Problem {
  const { ip, vrf } = fact;
  const { cidr: text = 'CIDR' } = entry;
  const cidr = parseCidr(text);

  // After a loss, the server starts with the network of its settings, which may have been resized since.
  const smaller = cidr && core.pool.overlapping(cidr, vrf);
  const isResized = smaller && core.visibility.canSee(scope, smaller);
  const remedy = isResized
    ? command('network resize', smaller.id, '--cidr', text)
    : command('network add', text, ...vrfFlagOf(vrf), ...entry.networkFlags());
  // A saved response lacks the network's name, and does not show whether that was the default network.
  const name = isResized ? '' : `. ${NAME_ADVICE}`;
  const retry = fact.source.kind === 'offer' ? 'repeat the offer (vm-hook.sh offer)' : retryAdvice(fact);
  return {
    code: 'network_not_found',
    reason: `No network contains ${ip}: run ${remedy}, and ${retry}${name}`,
  };
}

/** Explains a refused repair. The reason stays until the host reports again, so the agents that it names may have been heard since. */
export function refusalProblem({ code, message }: PoolError, { source }: ListFact): Problem {
  if (code !== 'agents_pending') return { code, reason: message };
  const retry = source.kind === 'offer' ? 'repeat the offer' : 'send the list again';
  return { code, reason: `${message}. Once the agents have registered their VMs, ${retry}` };
}

/** Explains that a listed NIC has another address. It advises a release only if no guest seems to have that address. */
export function mismatchProblem(list: ReceivedList, fact: ListFact, located: LocatedAllocation): Problem {
  const { vm_id, ip } = fact;
  const { core, scope, source, memory, facts } = list;
  const { network, allocation } = located;
  const { attributes } = allocation;
  const start = `${vm_id} is listed with ${ip}, but has`;
  const ifNamesake = 'If those are two VMs, give this one another ID';
  if (!core.visibility.visible(scope, allocation)) {
    const reason = `${start} an address on another host. ${ifNamesake}. Otherwise, ask an operator to release that address`;
    return { code: 'host_mismatch', reason };
  }

  const recorded = network.ipAt(allocation.offset);
  const problem = (rest: string): Problem => ({
    code: 'address_mismatch',
    reason: `${start} ${recorded} in ippool${rest}`,
  });
  if (statesAddress(facts.get(factKeyOf(located)))) {
    return problem(', which is listed too. Give each entry its nic, or remove the outdated one');
  }
  if (!isOnHost(attributes, source.host) && attributes.host !== undefined) {
    const isGone = memory.runsNowhereElse(located, source.host) && !memory.isListedElsewhere(located, source.host);
    if (!isGone) return problem(`, on the host ${attributes.host}. ${ifNamesake}`);
  }
  return problem(`. If the guest uses ${ip}, ${releaseAdvice(core, scope, located, fact)}`);
}

export function otherHostProblem({ scope, source }: ReceivedList, fact: ListFact, { attributes }: Allocation): Problem {
  const recorded = scope.host === undefined ? attributes.host : undefined;
  const move = command('vm move', fact.vm_id, '--to', source.host, '--force', ...vrfFlagOf(fact.vrf));
  const reason = `${fact.vm_id} is recorded for ${recorded ?? 'another host'}. If it runs on ${source.host}, an operator must run ${move}`;
  return { code: 'host_mismatch', reason };
}

/** Any start can give an offered address back to its guest before the user acts. So the advice then names the allocation, not the address. */
export function releaseAdvice(core: Core, scope: Scope, located: LocatedAllocation, fact: ListFact): string {
  const { network, allocation } = located;
  const ip = network.ipAt(allocation.offset);
  const isOffer = fact.source.kind === 'offer';
  const release =
    isOffer && core.visibility.visible(scope, allocation)
      ? command('release', new AllocationIds().of(located))
      : command('release', ip, ...vrfFlagOf(network.vrf));

  // A start during the cool-down would get another address, and replace the saved response.
  const mustWait = isOffer && ip === fact.ip && coolingAt(network, allocation.offset).cooldown_seconds > 0;
  return `run ${release}, ${mustWait ? 'wait until the cool-down has ended, ' : ''}and ${retryAdvice(fact)}`;
}

/** Says what to do if an entry is outdated. The advised `destroy` has the IP, so it releases no address that the VM has on another host. */
export function staleAdvice({ kind, host }: FactSource, vmId: string, ip: string): string {
  const ifStale = `If ${vmId} no longer has ${ip} on ${host}`;
  if (kind !== 'offer') return `${ifStale}, remove it from that host's list`;

  const destroy = `vm-hook.sh destroy ${shellWord(vmId)} ${ip}`;
  // That also removes the files of the VM's other networks, which a start saves again.
  const ifRunning = `After that command, repeat the start of ${vmId} if it runs on ${host}`;
  return `${ifStale}, take the hook's user and variables on that host, and run ${destroy}. ${ifRunning}`;
}

/** Says how to try a repair again. A hook sends its offer with each start. */
export function retryAdvice({ source, vm_id }: ListFact): string {
  return source.kind === 'offer' ? `repeat the start of ${vm_id}` : 'send the list again';
}
