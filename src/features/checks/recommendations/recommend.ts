import { BITS } from '../../../base/net/address.ts';
import { formatCidr, sizeOf } from '../../../base/net/cidr.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import {
  capacityOf,
  type CheckFinding,
  type RuleName,
  type FindingSubject,
  subjectOf,
  subnetFlagOf,
} from '../finding.ts';

export const KINDS = ['resize', 'allocate', 'reclaim', 'consolidate', 'defragment'] as const;
export type RecommendationKind = (typeof KINDS)[number];

/** A suggested change that would make better use of the address space. */
export interface ScoredRecommendation {
  /** Stays the same for as long as the recommendation applies. */
  readonly id: string;
  readonly kind: RecommendationKind;
  /** 1 to 100: 100 is urgent. */
  readonly score: number;
  readonly reasons: readonly string[];
  readonly objects: readonly FindingSubject[];
  /** The CLI command that makes the change, or shows a dry run of it. */
  readonly command: string;
  /** The facts that the recommendation is based on. A dismissed recommendation reappears when they change. */
  readonly facts: string;
  /** The ID of the network or container that the underlying finding is about. */
  readonly subject?: string;
  /** The CIDR that the resized or added network would have. */
  readonly block?: string | undefined;
}

/** The kind and score of the recommendation for each health check rule. docs/reference/health-checks.md also lists the scores. */
const OF_RULES: Readonly<Partial<Record<RuleName, readonly [RecommendationKind, number]>>> = {
  undersized: ['resize', 90],
  long_drain: ['reclaim', 60],
  fragmentation: ['defragment', 50],
  old_reservation: ['reclaim', 40],
  oversized: ['resize', 30],
  empty_container: ['reclaim', 20],
};
const ALLOCATE = 80;
/** The score of each recommendation from {@link consolidations}. */
export const CONSOLIDATE = 30;

/** Merging is recommended only for networks that use at most 1/`USED` of their addresses and are at least `GROWN_MS` old. */
const USED = 8n;
const GROWN_MS = 90 * DAY_MS;

/** Turns a finding into a recommendation. Returns undefined for a finding that is not about the use of address space. */
export function recommendationOf({
  id,
  rule,
  objects,
  problem,
  remedy,
  command,
  facts,
  block,
}: CheckFinding): ScoredRecommendation | undefined {
  const [kind, score] = OF_RULES[rule] ?? [];
  const [first] = objects;
  if (!kind || score === undefined || !first) return undefined;
  const subject = id.slice(rule.length + 1);
  return {
    id: `${kind}:${first.id}`,
    kind,
    score,
    reasons: [problem, remedy],
    objects,
    command,
    facts,
    block,
    subject,
  };
}

/** Recommends adding a network beside one that is nearly full. @param block a free CIDR in the container */
export function furtherNetwork(network: Network, container: FindingSubject, block: string): ScoredRecommendation {
  const { id, cidr, cidrText } = network;
  return {
    id: `allocate:${id}`,
    kind: 'allocate',
    score: ALLOCATE,
    reasons: [`${cidrText} is nearly full`, `${block} is free in ${container.at}`],
    objects: [subjectOf(network), container],
    command: `ippool network carve ${container.id} --length ${cidr.prefixLength}${subnetFlagOf(network)}`,
    facts: container.id,
    block,
  };
}

/**
 * Finds pairs of networks that could be one, because both are old and nearly empty.
 *
 * @param networks in the order of core/pool/tree/network-order.ts
 * @param now milliseconds since 1970
 * @returns undefined for each step without a recommendation
 */
export function* consolidations(
  networks: Iterable<Network>,
  now: number,
): Generator<ScoredRecommendation | undefined, void, void> {
  let before: Network | undefined;
  for (const network of networks) {
    yield before && areHalves(before, network) && [before, network].every((each) => isNearlyEmpty(each, now))
      ? merged(before, network)
      : undefined;
    before = network;
  }
}

/** Whether two networks are the halves of a larger one. */
function areHalves({ vrf, cidr }: Network, other: Network): boolean {
  const size = sizeOf(cidr);
  if (vrf !== other.vrf || cidr.family !== other.cidr.family || cidr.prefixLength !== other.cidr.prefixLength) {
    return false;
  }
  return other.cidr.base === cidr.base + size && cidr.base % (2n * size) === 0n;
}

function isNearlyEmpty(network: Network, now: number): boolean {
  const { cidr, created_at, allocated, settings } = network;
  const isLarge = BITS[cidr.family] - cidr.prefixLength > 2;
  return isLarge && !settings.drain && now - created_at >= GROWN_MS && allocated * USED <= capacityOf(network);
}

function merged(first: Network, second: Network): ScoredRecommendation {
  const length = first.cidr.prefixLength - 1;
  const together = formatCidr({ ...first.cidr, prefixLength: length });
  const allocated = first.allocated + second.allocated;
  const capacity = capacityOf(first) + capacityOf(second);
  return {
    id: `consolidate:${first.id}`,
    kind: 'consolidate',
    score: CONSOLIDATE,
    reasons: [
      `${first.cidrText} and ${second.cidrText} have ${allocated} of ${capacity} addresses allocated`,
      `As ${together}, they could shrink together`,
    ],
    objects: [subjectOf(first), subjectOf(second)],
    command: `ippool network merge ${first.id} --length ${length} --dry-run`,
    facts: second.id,
  };
}
