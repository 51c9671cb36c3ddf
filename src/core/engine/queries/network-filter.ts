import { type AddressFilter, cidrRangeOf, isPlaced } from '../../../base/net/placement.ts';
import { findsRange, isAddressSearch, type SearchTerms } from '../../../base/net/search-text.ts';
import { hasMetadata, isNarrowing, type Metadata, type MetadataQuery } from '../../pool/network/metadata.ts';
import { networkStatusOf } from '../../pool/network/network-status.ts';
import type { Block } from '../../pool/tree/tree.ts';
import { mentionsBlock } from './mentions.ts';

/** Selects by the metadata of a network. */
export interface MetadataFilter extends MetadataQuery {
  readonly platform?: string | undefined;
  readonly tier?: string | undefined;
  /** A comma-separated list of regions, any of which matches. */
  readonly region?: string | undefined;
  readonly owner?: string | undefined;
  readonly vlan?: number | undefined;
}

/** Selects the networks and containers that match every field of the filter. */
export interface NetworkFilter extends AddressFilter, MetadataFilter {
  readonly search?: SearchTerms | undefined;
  /** A comma-separated list of IDs, any of which matches. */
  readonly ids?: string | undefined;
  readonly kind?: Block['kind'] | undefined;
  readonly status?: string | undefined;
}

const EXACT = ['platform', 'tier', 'owner', 'vlan'] as const;

/** Returns a predicate for a filter. It reads only the fields that the filter uses, because it may run on 100,000 networks. */
export function matcherOf(filter: NetworkFilter): (block: Block) => boolean {
  const { kind, status, within, containing, search } = filter;
  const tests: ((block: Block) => boolean)[] = [];
  const ids = new Set(filter.ids?.split(','));
  if (ids.size > 0) tests.push(({ id }) => ids.has(id));
  if (kind !== undefined) tests.push((block) => block.kind === kind);
  if (status !== undefined) tests.push(({ settings }) => networkStatusOf(settings) === status);
  if (search) tests.push(searchTest(search));
  if (isNarrowing(filter) || filter.region !== undefined || EXACT.some((name) => filter[name] !== undefined)) {
    const hasWantedMetadata = metadataMatcherOf(filter);
    tests.push(({ settings }) => hasWantedMetadata(settings.meta));
  }
  if (within ?? containing) tests.push(({ cidr }) => isPlaced(cidrRangeOf(cidr), filter));
  return tests.length === 0 ? () => true : (block) => tests.every((test) => test(block));
}

/** Returns a predicate that tests only metadata, so that it also works for a network that is only planned. */
export function metadataMatcherOf(filter: MetadataFilter): (meta: Metadata | undefined) => boolean {
  const isInRegion = regionMatcherOf(filter.region);
  const fields = EXACT.filter((name) => filter[name] !== undefined);
  return (meta) =>
    fields.every((name) => meta?.[name] === filter[name]) && isInRegion(meta?.region) && hasMetadata(meta, filter);
}

/** Returns a predicate that accepts the listed regions. @param list comma-separated; if undefined, the predicate accepts everything */
export function regionMatcherOf(list: string | undefined): (region: string | undefined) => boolean {
  const regions = list?.split(',').map((region) => region.trim());
  return (region) => regions?.some((each) => each === region) ?? true;
}

/** The words of a text may be in different fields, as in `prod ams1`. */
function searchTest(search: SearchTerms): (block: Block) => boolean {
  const words = search.texts[0]?.split(/\s+/);
  const readsCidr = !isAddressSearch(search);
  const isIn = (block: Block, word: string) =>
    (readsCidr && block.cidrText.includes(word)) ||
    block.vrf.toLowerCase().includes(word) ||
    mentionsBlock(block, word);

  return (block) => findsRange(search, cidrRangeOf(block.cidr)) || (words?.every((word) => isIn(block, word)) ?? false);
}
