// What follows the repairs of an offer: the search skips ahead, and the hook learns what to delete and what to tell its user.
import type { ErrorCode } from '../../base/errors.ts';
import { GLANCE, TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import { cursorAt } from '../pool/space/network-pools.ts';
import type { SearchCursor } from '../pool/space/search-cursor.ts';
import { staleAdvice } from './advice.ts';
import type { FactSource } from './facts.ts';
import { type ListConflict, type ListFindings, reportFindings } from './findings.ts';
import type { ReceivedList } from './list.ts';
import { isFormerAddress } from './repair.ts';

/** Under the names of the API. The IDs in `ended` and `messages` are folded, as they are in the names of the hook's files. */
export interface OfferAnswer extends ListFindings {
  /** Why a complete offer has not ended the wait for its host. */
  readonly not_heard?: string;
  readonly ended: { readonly vm_id: string; readonly allocated_at?: string }[];
  readonly messages: OfferMessage[];
}

interface OfferMessage {
  readonly vm_id: string;
  readonly ip: string;
  readonly owner?: string;
  readonly text: string;
}

/** The addresses that other hosts have yet to offer lie next to those that have come back, so new VMs get theirs from further on. */
export async function skipLostAddresses({ core, restored }: ReceivedList): Promise<void> {
  const slicer = new TimeSlicer();
  const moved = new Set<SearchCursor>();
  for (const { networkId = '', ip } of restored) {
    if (slicer.isDue(GLANCE)) await slicer.pause();
    const network = core.pool.find(networkId);
    const offset = network?.offsetOf(ip);
    // Only the newest address of each region counts. It was restored first.
    if (!network || offset === undefined || moved.has(cursorAt(network, offset))) continue;

    const cursor = cursorAt(network, offset);
    moved.add(cursor);
    cursor.doubt = { share: 1 / 4, after: offset };
  }
}

export async function answerOffer(list: ReceivedList): Promise<OfferAnswer> {
  const findings = await reportFindings(list);
  return { ...findings, ended: await endedOf(list), messages: messagesOf(list, findings) };
}

/** Returns the entries of the VMs that have given up all their offered addresses. A guest may still use its former address. */
async function endedOf({ core, entries, recorded }: ReceivedList): Promise<OfferAnswer['ended']> {
  const slicer = new TimeSlicer();
  const alive = new Set<string>();
  await slicer.each(entries, ({ fact }) => {
    const network = core.pool.find(fact.networkId ?? '');
    if (!fact.history?.ending || isFormerAddress(network, fact)) alive.add(foldVm(fact.vm_id));
  });

  const ended: OfferAnswer['ended'] = [];
  await slicer.each(entries, ({ entry: { owner, allocatedAt } }) => {
    const vm_id = foldVm(owner.vm_id);
    if (alive.has(vm_id) || recorded.has(vm_id)) return;
    ended.push({ vm_id, ...(allocatedAt !== undefined && { allocated_at: new Date(allocatedAt).toISOString() }) });
  });
  return ended;
}

function messagesOf({ source }: ReceivedList, { conflicts, not_restored }: ListFindings): OfferMessage[] {
  const messages = conflicts.map(({ vm_id, ip, owner, problem, remedy }) => ({
    vm_id: foldVm(vm_id),
    ip,
    text: `${problem}. ${offerRemedyOf(source, { vm_id, ip, remedy })}`,
    ...(owner !== undefined && { owner: foldVm(owner) }),
  }));

  for (const { vm_id, ip, code, reason } of not_restored) {
    if (!failsOffer(source, code)) continue;
    const remedy = offerRemedyOf(source, { vm_id, ip, code, remedy: reason });
    messages.push({ vm_id: foldVm(vm_id), ip, text: `Cannot bring back ${ip} for ${vm_id}: ${remedy}` });
  }
  return messages;
}

/** A host may use a different token for each network, and then offers responses that this token cannot see. Those are no problem. */
export function failsOffer({ seesAllNetworks }: FactSource, code: ErrorCode | undefined): boolean {
  return code !== 'network_not_found' || seesAllNetworks;
}

/** Completes the remedy for an offered address, for the hook's warning and for `ippool status`. */
export function offerRemedyOf(
  source: FactSource,
  { vm_id, ip, code, remedy }: Pick<ListConflict, 'vm_id' | 'ip' | 'code' | 'remedy'>,
): string {
  // A start in another network leaves the file of the former one.
  const isEndedByStart = code !== undefined && code !== 'network_not_found';
  const start = `. Until that is resolved, a start of ${vm_id} fails, or changes its address and ends this warning`;
  return `${remedy}${isEndedByStart ? start : ''}. ${staleAdvice(source, vm_id, ip)}`;
}
