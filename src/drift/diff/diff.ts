import { digestOf } from '../digest.ts';
import { DEFAULT_SEVERITIES } from '../kind.ts';
import { findEffect } from '../records/rules.ts';
import { AddressDiff, type Unplanned } from './addresses.ts';
import { BlockDiff } from './blocks.ts';
import { findDomains, mapDomain, type MappedDomain } from './domain.ts';
import type { Difference, DiffInput, Drift, Prefix, Steps } from './drift.ts';
import { findOverlaps } from './overlaps.ts';

export interface Diff {
  /** In no order that means anything. */
  readonly drifts: readonly Drift[];
  /** The observed networks with their VRFs. */
  readonly domains: readonly MappedDomain[];
  /** They are no drift of their own: their subnet is, or they are public. */
  readonly unplanned: readonly Unplanned[];
}

/** Entries that one step of {@link diff} handles: some tenths of a millisecond. */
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

function* findDifferences(input: DiffInput): Steps<Omit<Diff, 'drifts'>> {
  const [blocks, addresses] = [new BlockDiff(input), new AddressDiff(input)];
  const rests = new Map<MappedDomain, readonly Prefix[]>();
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
  // Joined, because a concatenation keeps its parts, which take several times the RAM.
  const id = ['drift-', digestOf(`${kind} ${identityOf(difference)}`)].join('');
  return Object.assign(difference, { id, severity });
}

/** What a drift is about. Which of several providers reports an address does not matter, nor how a linked block differs. */
function identityOf({ kind, subject, observation, block, link }: Difference): string {
  if (kind === 'default_network') return observation?.key ?? '';
  if (kind === 'missing') return block?.id ?? '';
  if (!subject.includes('/') && observation?.resource.kind !== 'subnet') return `${block?.id ?? ''} ${subject}`;
  return `${observation?.key ?? ''} ${link?.block ?? subject}`;
}
