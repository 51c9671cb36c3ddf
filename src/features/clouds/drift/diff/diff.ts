/*
 * Compares the observed state with the plan, which here means the networks, containers, and allocations in ippool (`DesiredState`). The result
 * is a list of `Drift`s (drift.ts), each with a kind, a severity, and its possible remedies.
 *
 * `diff` first groups the observations by routing domain and assigns a VRF to each domain (domain.ts). blocks.ts and linked.ts then compare
 * networks and subnets, overlaps.ts finds domains that collide in one VRF, and addresses.ts compares single addresses. problem.ts describes
 * a drift in words.
 */

import { driftIdOf } from '../../../observed/drift-id.ts';
import { DEFAULT_SEVERITIES } from '../../../observed/kind.ts';
import { findEffect } from '../../../observed/records/rules.ts';
import { AddressDiff, type Unplanned } from './addresses.ts';
import { BlockDiff } from './blocks.ts';
import { findDomains } from './domain.ts';
import { mapDomain, type MappedDomain } from '../../../observed/routing-domain.ts';
import type { Difference, DiffInput, DiffSteps, Drift, ObservedPrefix } from './drift.ts';
import { findOverlaps } from './overlaps.ts';

export interface Diff {
  /** The drifts, in no particular order. */
  readonly drifts: readonly Drift[];
  /** The observed networks with their VRFs. */
  readonly domains: readonly MappedDomain[];
  /** The addresses in use outside every planned network. They are not drifts: either their subnet is reported, or they are public. */
  readonly unplanned: readonly Unplanned[];
}

/** The number of entries that {@link diff} handles between two pauses. This takes a few tenths of a millisecond. */
const STEP = 200;

/**
 * Compares the real network with the plan, in time n log n. It yields between its steps, so that its caller can serve others. If
 * the state changes meanwhile, the result may lack that change; a remedy therefore checks again what it depends on.
 */
export function* diff(input: DiffInput): Generator<undefined, Diff, void> {
  const drifts: Drift[] = [];
  const steps = findDifferences(input);
  for (let entries = 0; ;) {
    const { done, value } = steps.next();
    if (done) return { drifts, ...value };
    if (typeof value === 'object') drifts.push(toDrift(input, value));
    entries += typeof value === 'number' ? value : 1;
    if (entries < STEP) continue;
    entries = 0;
    yield;
  }
}

function* findDifferences(input: DiffInput): DiffSteps<Omit<Diff, 'drifts'>> {
  const blocks = new BlockDiff(input);
  const addresses = new AddressDiff(input);
  const rests = new Map<MappedDomain, readonly ObservedPrefix[]>();
  for (const domain of yield* findDomains(input)) {
    const { vrfs, unlinked } = yield* blocks.compareLinked(domain);
    rests.set(mapDomain(input, domain, vrfs), unlinked);
  }
  const domains = [...rests.keys()];
  const contested = yield* findOverlaps(domains);
  for (const [domain, unlinked] of rests) {
    yield* blocks.compareUnlinked(domain, unlinked, contested.get(domain) ?? []);
    yield* addresses.collect(domain, contested.has(domain));
  }
  yield* blocks.findMissing();
  yield* addresses.compare();
  return { domains, unplanned: addresses.unplanned };
}

function toDrift({ records }: DiffInput, difference: Difference): Drift {
  const { kind, observation, link, block, declined } = difference;
  const subject = observation ?? link ?? declined ?? block?.settings.meta ?? {};
  const usual = difference.isDoubted ? 'info' : DEFAULT_SEVERITIES[kind];
  const severity = findEffect(records.rules, 'severity', subject, kind) ?? usual;
  return Object.assign(difference, { id: driftIdOf(difference), severity });
}
