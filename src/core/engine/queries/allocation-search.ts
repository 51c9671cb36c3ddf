// Applies the text of a search box to allocations. The lists of allocations, of VMs, and of a network's addresses share these rules.
import { clipSpans, type Span } from '../../../base/collections/span.ts';
import { findsRange, type SearchTerms } from '../../../base/net/search-text.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import type { Network } from '../../pool/network/network.ts';
import { isKnownAs, mayBeOtherName, stemOf } from './known-names.ts';
import { mentions } from './mentions.ts';

interface SearchedSpan extends Span {
  /** Whether the search names these addresses. Otherwise, it finds only the allocations that contain its text. */
  readonly isNamed: boolean;
}

/** Whether a search finds an allocation: by its addresses, by one of its texts, or by a full DNS name. */
export function findsAllocation(search: SearchTerms, located: LocatedAllocation): boolean {
  const { network, allocation } = located;
  const { origin, cidr } = network;
  const range = { family: cidr.family, first: origin + allocation.offset, last: origin + allocation.last };
  if (findsRange(search, range) || search.texts.some((text) => mentions(allocation, text))) return true;

  const name = otherNameIn(search);
  return name !== undefined && isKnownAs(located, name);
}

/** Returns a substring of every allocation that a search finds by text, for the prefilter of a list. */
export function commonTextOf(search: SearchTerms): string | undefined {
  const [text, mac] = search.texts;
  // The spellings of a MAC differ in their separators, but end with the same digits.
  if (mac !== undefined) {
    return text
      ?.match(/[\da-f]+/g)
      ?.at(-1)
      ?.slice(-2);
  }

  const name = otherNameIn(search);
  return name === undefined ? text : stemOf(name);
}

function otherNameIn({ texts: [text, mac] }: SearchTerms): string | undefined {
  return text !== undefined && mac === undefined && mayBeOtherName(text) ? text : undefined;
}

/** Yields, in order, the parts of a span in which a search may find something. */
export function* searchedSpans({ ranges, texts }: SearchTerms, network: Network, span: Span): Generator<SearchedSpan> {
  const { origin, cidr } = network;
  const named = ranges
    .filter(({ family }) => family === cidr.family)
    .map(({ first, last }) => ({ first: first - origin, last: last - origin }));
  const hasText = texts.length > 0;

  let next = span.first;
  for (const { first, last } of clipSpans(named, span.first, span.last)) {
    if (hasText && next < first) yield { first: next, last: first - 1n, isNamed: false };
    yield { first, last, isNamed: true };
    next = last + 1n;
  }
  if (hasText && next <= span.last) yield { first: next, last: span.last, isNamed: false };
}
