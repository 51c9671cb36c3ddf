import { isPlaced, type Placement, rangeOf } from '../net/placement.ts';
import { hasMetadata, type Metadata, type MetadataQuery } from '../pool/metadata.ts';
import { statusOf } from '../pool/network-status.ts';
import type { Block } from '../pool/tree.ts';

/** Selects by the metadata of a network. */
export interface MetadataFilter extends MetadataQuery {
  readonly platform?: string | undefined;
  readonly tier?: string | undefined;
  /** Any of these, separated by commas. */
  readonly region?: string | undefined;
  readonly owner?: string | undefined;
  readonly vlan?: number | undefined;
}

/** Selects the networks and containers that match every member. */
export interface NetworkFilter extends Placement, MetadataFilter {
  /** Words, each of which is part of the CIDR, name, VRF, description, or a tag. */
  readonly q?: string | undefined;
  readonly kind?: Block['kind'] | undefined;
  readonly status?: string | undefined;
  /** Leaves out networks without a free address. */
  readonly has_room?: boolean | undefined;
}

const EXACT = ['platform', 'tier', 'owner', 'vlan'] as const;

/** Returns the test of a filter. */
export function matcherOf(filter: NetworkFilter): (block: Block) => boolean {
  const { kind, status, has_room = false } = filter;
  const words = filter.q?.toLowerCase().split(/\s+/);
  const hasWantedMetadata = metadataMatcherOf(filter);
  return (block) => {
    if (kind !== undefined && block.kind !== kind) return false;
    if (status !== undefined && statusOf(block.settings) !== status) return false;
    if (has_room && block.kind === 'network' && block.available === 0n) return false;
    if (words && !hasWords(block, words)) return false;
    return hasWantedMetadata(block.settings.meta) && isPlaced(rangeOf(block.cidr), filter);
  };
}

/** Returns the test of a filter for metadata alone, such as those of a network that is only planned. */
export function metadataMatcherOf(filter: MetadataFilter): (meta: Metadata | undefined) => boolean {
  const isInRegion = regionMatcherOf(filter.region);
  const fields = EXACT.filter((name) => filter[name] !== undefined);
  return (meta) =>
    fields.every((name) => meta?.[name] === filter[name]) && isInRegion(meta?.region) && hasMetadata(meta, filter);
}

/** Returns the test for one of some regions. @param list separated by commas; undefined: any region, or none */
export function regionMatcherOf(list: string | undefined): (region: string | undefined) => boolean {
  const regions = list?.split(',').map((region) => region.trim());
  return (region) => regions?.some((each) => each === region) ?? true;
}

function hasWords({ cidrText, vrf, settings }: Block, words: readonly string[]): boolean {
  const { name = '', description = '', tags = [] } = settings;
  const text = [cidrText, name, vrf, description, ...tags].join('\n').toLowerCase();
  return words.every((word) => text.includes(word));
}
