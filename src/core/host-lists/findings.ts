// Turns facts into alarms. The response, the log, and `ippool status` all ask `alarmOf`, so they agree.
import { describeObstacle } from '../../base/obstacle-kinds.ts';
import type { ErrorCode } from '../../base/errors.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { isLimited, type Scope } from '../engine/scope/scope.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { releaseAdvice, retryAdvice } from './advice.ts';
import {
  isRoutineFact,
  limitsKeyOf,
  type ListFact,
  ownerAt,
  recordedPlaceOf,
  recordFor,
  showTwoGuests,
} from './facts.ts';
import type { ListContext, ReceivedList } from './list.ts';

interface VmAtAddress {
  readonly vm_id: string;
  readonly ip: string;
}

/** A listed address that is not safe: another guest may have it, or may get it. */
export interface ListConflict extends VmAtAddress {
  readonly vrf: string;
  /** The ID and the host of the other VM, if there is one that the caller may see. */
  readonly owner?: string;
  readonly owner_host?: string;
  readonly problem: string;
  readonly remedy: string;
  /** Set if no other owner has the address, but its repair was refused. */
  readonly code?: ErrorCode;
}

/** What a list's entries have changed, and what they could not, under the names of the API. */
export interface ListFindings {
  readonly restored: VmAtAddress[];
  readonly not_restored: (VmAtAddress & { readonly code: ErrorCode; readonly reason: string })[];
  readonly conflicts: ListConflict[];
  readonly moved?: VmAtAddress[];
  readonly spared?: VmAtAddress[];
  /** The full lengths, if an array was cut. */
  readonly totals?: Record<'not_restored' | 'conflicts' | 'spared', number>;
}

/** The maximum number of problems of one kind in a response. */
const MAX_FINDINGS = 1000;
/** The maximum number of alarms that one list logs, and that `ippool status` shows. */
export const MAX_LIST_ALARMS = 20;
/** The cost of describing a fact; see {@link TimeSlicer.isDue}. */
export const ALARM_COST = 30;
/** The log names both parties of a conflict, even if the sender of the list may not see both. */
const OPERATOR: Scope = { actor: '', requestId: '' };

/** Collects the findings for a list's response, and logs the first of the alarms that are new. */
export async function reportFindings(
  list: ReceivedList,
  spared: readonly LocatedAllocation[] = [],
): Promise<ListFindings> {
  const slicer = new TimeSlicer();
  const findings: ListFindings = { restored: list.restored.map(addressOf), not_restored: [], conflicts: [] };
  const totals = { not_restored: 0, conflicts: 0, spared: spared.length };
  let logged = 0;
  for (const fact of await suspectsOf(list)) {
    if (slicer.isDue(ALARM_COST + list.memory.size)) await slicer.pause();
    const alarm = alarmOf(list, list.scope, fact);
    if (!alarm) continue;

    const { code, remedy: reason } = alarm;
    if (code && totals.not_restored++ < MAX_FINDINGS) findings.not_restored.push({ ...addressOf(fact), code, reason });
    if (!code && totals.conflicts++ < MAX_FINDINGS) findings.conflicts.push(alarm);

    fact.hasAlarmed = true;
    if (!list.previous(fact.key)?.hasAlarmed && logged++ < MAX_LIST_ALARMS) logAlarm(list, fact);
  }

  const firstSpared = spared
    .slice(0, MAX_FINDINGS)
    .map(({ network, allocation: { vm_id, offset } }) => ({ vm_id, ip: network.ipAt(offset) }));
  return {
    ...findings,
    ...(list.moved.length > 0 && { moved: list.moved.map(addressOf) }),
    ...(spared.length > 0 && { spared: firstSpared }),
    ...(Object.values(totals).some((total) => total > MAX_FINDINGS) && { totals }),
  };
}

/** Returns the facts of a list that may raise an alarm: the unusual ones, and those about a guest that another host runs too. */
async function suspectsOf({ facts, memory }: ReceivedList): Promise<Set<ListFact>> {
  const slicer = new TimeSlicer();
  const suspects = new Set<ListFact>();
  await slicer.each(facts.values(), (fact) => isRoutineFact(fact) || suspects.add(fact));
  await slicer.each(memory.unusual(), ({ key, says }) => {
    const own = says === 'runs' && facts.get(key);
    if (own) suspects.add(own);
  });
  return suspects;
}

function logAlarm(list: ReceivedList, fact: ListFact): void {
  const alarm = alarmOf(list, OPERATOR, fact);
  if (!alarm) return;

  const { problem, remedy, ...fields } = alarm;
  const start = alarm.code ? `Cannot bring back ${fact.ip} for ${fact.vm_id}:` : `Address conflict: ${problem}.`;
  list.log?.warn({ ...fields, host: fact.source.host }, `${start} ${remedy}`);
}

/** Describes what is wrong with a fact now. Returns undefined if nothing is, or if the scope may not see its network. */
export function alarmOf(context: ListContext, scope: Scope, fact: ListFact): ListConflict | undefined {
  const { source, vm_id, ip, vrf, networkId, problem } = fact;
  if (fact.says === 'runs' ? source.isSuperseded : !problem) return undefined;

  const network = context.core.visibility.find(scope, networkId ?? '');
  if (!network && isLimited(scope) && limitsKeyOf(scope) !== source.limits) return undefined;

  // The alarm ends as soon as the VM's address has been recorded, moved, or released.
  const record = recordFor(network, fact);
  if (recordedPlaceOf(record) !== fact.place) return undefined;

  const allocation = record ?? ownerAt(network, ip);
  if (network && allocation) {
    const located = { network, allocation };
    const conflict = record
      ? secondGuestOf(context, scope, fact, located)
      : problem && rivalOf(context, scope, fact, located);
    if (conflict) return { vm_id, ip, vrf, ...conflict };
  }

  // If the other owner has released the address, the conflict is over. But a withheld address is named until it is back.
  if (!problem || (problem.reason ?? fact.withheldFor) === undefined) return undefined;
  const kind = fact.says === 'runs' ? 'running_guest' : 'listed_vm';
  const text = `${ip} is ${describeObstacle({ kind, host: source.host, guest: vm_id })}, but ippool has not recorded that`;
  return {
    vm_id,
    ip,
    vrf,
    problem: text,
    remedy: problem.reason ?? `The address is free now: ${retryAdvice(fact)}`,
    code: problem.code,
  };
}

type Description = Omit<ListConflict, 'vm_id' | 'ip' | 'vrf'>;

/** Describes an address that is allocated to another owner. The listed VM must stop only if that owner runs too. */
function rivalOf({ core, memory }: ListContext, scope: Scope, fact: ListFact, located: LocatedAllocation): Description {
  const visible = core.visibility.visible(scope, located.allocation);
  const { vm_id: owner = '', attributes: { host, hostname, missing_since } = {} } = visible ?? {};
  const other = owner === '' ? (hostname ?? 'another owner') : `VM ${owner}`;
  const place = host === undefined ? '' : ` on ${host}`;

  const restart = `${fact.vm_id}, and start it again, so that it gets another address`;
  let remedy = `If ${other} no longer uses the address, ${releaseAdvice(core, scope, located, fact)}`;
  if (visible && memory.runsOf(located).length > 0) {
    remedy =
      fact.says === 'runs' ? `Stop ${restart}` : `Remove the entry if its VM is gone. Otherwise, stop ${restart}`;
  } else if (missing_since === undefined) {
    remedy += `. Otherwise, stop ${restart}`;
  }

  return {
    ...(owner !== '' && { owner }),
    ...(host !== undefined && { owner_host: host }),
    problem: `${fact.source.host} lists VM ${fact.vm_id} with ${fact.ip}, which is allocated to ${other}${place}`,
    remedy,
  };
}

/** Describes a guest that runs on two hosts. The two sides of a reported migration may both run it. */
function secondGuestOf(
  { memory }: ListContext,
  scope: Scope,
  fact: ListFact,
  located: LocatedAllocation,
): Description | undefined {
  const { attributes } = located.allocation;
  const { vm_id, ip, source } = fact;
  if (attributes.floating || source.kind !== 'list') return undefined;

  const second = memory.runsOf(located).find((other) => {
    const isMigration = isOnHost(attributes, other.source.host) && isOnHost(attributes, source.host);
    return !isMigration && showTwoGuests(fact, other);
  });
  if (!second) return undefined;

  const { host } = second.source;
  const isNamed = scope.host === undefined;
  const hosts = isNamed ? [source.host, host].sort() : [source.host, 'another host'];
  return {
    owner: vm_id,
    ...(isNamed && { owner_host: host }),
    problem: `VM ${vm_id} runs with ${ip} on both ${hosts.join(' and ')}`,
    remedy: 'Stop one of the two guests. If you need both, start that one under another ID',
  };
}

function addressOf({ vm_id, ip }: ListFact): VmAtAddress {
  return { vm_id, ip };
}
