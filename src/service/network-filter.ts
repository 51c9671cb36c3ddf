import { isPlaced, type Placement, rangeOf } from '../net/placement.ts';
import { hasMetadata, type MetadataQuery } from '../pool/metadata.ts';
import { statusOf } from '../pool/network-status.ts';
import type { Block } from '../pool/tree.ts';

/** Selects the networks and containers that match every member. */
export interface NetworkFilter extends Placement, MetadataQuery {
  /** Words, each of which is part of the CIDR, name, VRF, description, or a tag. */
  readonly q?: string | undefined;
  readonly kind?: Block['kind'] | undefined;
  readonly status?: string | undefined;
  readonly platform?: string | undefined;
  readonly tier?: string | undefined;
  /** Any of these, separated by commas. */
  readonly region?: string | undefined;
  readonly owner?: string | undefined;
  readonly vlan?: number | undefined;
  /** Leaves out networks without a free address. */
  readonly has_room?: boolean | undefined;
}

const EXACT = ['platform', 'tier', 'owner', 'vlan'] as const;

/** Returns the test of a filter. */
export function matcherOf(filter: NetworkFilter): (block: Block) => boolean {
  const { kind, status, has_room = false } = filter;
  const words = filter.q?.toLowerCase().split(/\s+/);
  const regions = filter.region?.split(',').map((region) => region.trim());
  const fields = EXACT.filter((name) => filter[name] !== undefined);
  return (block) => {
    const { meta } = block.settings;
    if (kind !== undefined && block.kind !== kind) return false;
    if (status !== undefined && statusOf(block.settings) !== status) return false;
    if (has_room && block.kind === 'network' && block.available === 0n) return false;
    if (fields.some((name) => meta?.[name] !== filter[name])) return false;
    if (regions && !regions.some((region) => region === meta?.region)) return false;
    if (words && !hasWords(block, words)) return false;
    return hasMetadata(meta, filter) && isPlaced(rangeOf(block.cidr), filter);
  };
}

function hasWords({ cidrText, vrf, settings }: Block, words: readonly string[]): boolean {
  const { name = '', description = '', tags = [] } = settings;
  const text = [cidrText, name, vrf, description, ...tags].join('\n').toLowerCase();
  return words.every((word) => text.includes(word));
}
