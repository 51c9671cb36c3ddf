/*
 * Step 4: releases the addresses of VMs that no longer exist. The first list that lacks a VM only marks its allocations, and a list after
 * the grace period releases them. Otherwise, a list that was made just before a new VM started would release that VM's address. Kubernetes
 * repairs its ClusterIPs with a similar loop.
 */
import { shortDigestOf } from '../../base/collections/short-digest.ts';
import { mapStepwise } from '../../base/collections/steps.ts';
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import { foldVm } from '../../base/uuid.ts';
import { describeRelease, type Permit } from '../engine/ports/approvals.ts';
import { VM_EXISTS } from '../pool/allocation/leak-mark.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { decideRelease } from '../pool/decide/release.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import { isOnListedHost, listMayChange } from './compare.ts';
import { statesAddress } from './facts.ts';
import { changeInBatches, type ReceivedList } from './list.ts';
import { skipTestOf } from './other-programs.ts';
import type { CleanUpRequest } from './request.ts';

/** An allocation whose VM is not in the list. */
export interface MissingAllocation extends LocatedAllocation {
  /** When a list first lacked its VM; milliseconds since 1970. */
  readonly missing_since: number;
  /** Whether it may be released: earlier lists have marked all compared addresses of its VM, at least the grace period ago. */
  readonly due: boolean;
  readonly released: boolean;
}

type Judge = (located: LocatedAllocation, now: number) => MissingAllocation;

/** The cost of reading or describing an allocation; see {@link TimeSlicer.isDue}. */
const READ = 8;

export async function clearMarks(list: ReceivedList, back: readonly LocatedAllocation[]): Promise<void> {
  await changeInBatches(list, back, (current, origin) => {
    const events = current.flatMap(({ network, allocation }) =>
      listMayChange(list, allocation) ? decideUpdate(network, allocation, VM_EXISTS, origin) : [],
    );
    return { events, result: [] };
  });
}

/** Judges the missing allocations of a dry run, without marking them. */
export async function judgeMissing(
  { source }: ReceivedList,
  request: CleanUpRequest,
  missing: readonly LocatedAllocation[],
): Promise<MissingAllocation[]> {
  const judge = await judgeOf(request, missing);
  return new TimeSlicer().run(mapStepwise(missing, READ, (located) => judge(located, source.at)));
}

/** Marks the missing allocations, and releases those that are due. @throws PoolError as `permit` */
export async function markOrRelease(
  list: ReceivedList,
  request: CleanUpRequest,
  missing: readonly LocatedAllocation[],
  permit: Permit,
): Promise<MissingAllocation[]> {
  const judge = await judgeOf(request, missing);
  if (!request.dryRun) {
    const due = await new TimeSlicer().filter(missing, (located) => judge(located, list.source.at).due);
    await askPermission(request, due, permit);
    if (due.length > 0) await withholdListed(list, due);
  }

  return changeInBatches(list, missing, (current, origin) => {
    const isSkipped = skipTestOf(list);
    const result = current
      .filter(({ allocation }) => isOnListedHost(allocation, request) && !isSkipped(allocation))
      .map((located) => judge(located, origin.at));
    const events = result.flatMap(({ network, allocation, missing_since, released }) => {
      if (released) return decideRelease(network, allocation, 'reconciled', origin);
      const isMarked = allocation.attributes.missing_since !== undefined;
      return isMarked ? [] : decideUpdate(network, allocation, { missing_since }, origin);
    });
    return { events, result };
  });
}

/** A VM's addresses are due together, so that a sign of life for one of them protects the others. */
async function judgeOf(
  { graceSeconds, listedAt, dryRun }: CleanUpRequest,
  missing: readonly LocatedAllocation[],
): Promise<Judge> {
  const latestMarks = new Map<string, number>();
  await new TimeSlicer().each(missing, ({ allocation: { vm_id, attributes } }) => {
    const vm = foldVm(vm_id);
    latestMarks.set(vm, Math.max(latestMarks.get(vm) ?? 0, attributes.missing_since ?? Infinity));
  });

  return ({ network, allocation }, now) => {
    const { vm_id, attributes, allocated_at } = allocation;
    const times = [attributes.missing_since, latestMarks.get(foldVm(vm_id)), allocated_at];
    const due = times.every((time) => time !== undefined && time <= (listedAt ?? now) - graceSeconds * 1000);
    return { network, allocation, missing_since: attributes.missing_since ?? now, due, released: due && !dryRun };
  };
}

/** If a host lists one of these addresses for another VM, keeps it for that VM. The host's next list then brings it back. */
async function withholdListed({ memory }: ReceivedList, due: readonly LocatedAllocation[]): Promise<void> {
  const slicer = new TimeSlicer();
  const freed = new Set<string>();
  await slicer.each(
    due,
    ({ network, allocation }) => freed.add(`${network.vrf} ${network.ipAt(allocation.offset)}`),
    READ,
  );

  await slicer.each(
    memory.unusual(),
    (fact) => {
      const address = `${fact.vrf} ${fact.ip}`;
      if (statesAddress(fact) && fact.networkId !== undefined && freed.has(address)) memory.withhold(fact, address);
    },
    READ,
  );
}

/** The digest ties an approval to these allocations. Otherwise another list could spend the approval on other addresses. */
async function askPermission(
  request: CleanUpRequest,
  due: readonly LocatedAllocation[],
  permit: Permit,
): Promise<void> {
  const slicer = new TimeSlicer();
  const keyOf = ({ network, allocation }: LocatedAllocation) => ({
    text: `${network.id} ${allocation.offset} ${allocation.allocated_at}`,
  });
  const keys = await slicer.sort(await slicer.run(mapStepwise(due, READ, keyOf)), (a, b) => (a.text < b.text ? -1 : 1));
  const digest = shortDigestOf(keys.map(({ text }) => text).join());

  const ips = await slicer.run(mapStepwise(due, READ, ({ network, allocation }) => network.ipAt(allocation.offset)));
  permit({ ...cleanUpActionOf(request), size: due.length, digest }, describeRelease('whose VMs no longer exist', ips));
}

/** Describes a request as a destruction that may need approval. Requests with different filters have different subjects. */
export function cleanUpActionOf({ network, vrf, vmIdPrefix, tag, hosts, isComplete, graceSeconds }: CleanUpRequest) {
  const selection = {
    network,
    vrf,
    vm_id_prefix: vmIdPrefix,
    tag,
    hosts: hosts && [...hosts],
    ...(isComplete && { complete: true }),
    grace_seconds: graceSeconds,
  };
  return { kind: 'release_addresses', subject: `reconcile ${JSON.stringify(selection)}` } as const;
}
