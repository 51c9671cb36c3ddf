import { BytePattern } from '../../base/collections/byte-pattern.ts';
import type { Attributes, Lifetime } from '../pool/allocation/attributes.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { factMaskOf, type RecordPredicate } from '../pool/table/record-cursor.ts';
import type { MetadataQuery } from '../pool/network/metadata.ts';
import { isLimited, type Scope } from '../engine/scope/scope.ts';

/** The filters of a list that test the owner and attributes of an allocation, rather than its address. */
export interface ContentFilter extends MetadataQuery {
  readonly vmId?: string | undefined;
  readonly vmIdPrefix?: string | undefined;
  readonly hostname?: string | undefined;
  readonly tag?: string | undefined;
  /** Only VMs that run on this host, or migrate to it. */
  readonly host?: string | undefined;
  readonly lifetime?: Lifetime | undefined;
  /** A lowercase substring of any text field of the allocation. */
  readonly text?: string | undefined;
  /** Only leases that end within so many seconds. */
  readonly expiresWithin?: number | undefined;
  /** If true, only allocations whose VM was missing from the last list of live VMs. */
  readonly isMissing?: boolean | undefined;
}

export function matchesHostAndLifetime(attributes: Attributes, { host, lifetime }: ContentFilter): boolean {
  return (
    (host === undefined || isOnHost(attributes, host)) && (lifetime === undefined || attributes.lifetime === lifetime)
  );
}

/**
 * Matches characters that a stored record may not contain literally: those that JSON escapes, the `=` of a label, and non-ASCII letters,
 * whose case cannot be folded byte by byte.
 */
const NOT_LITERAL = /[^ -~]|["\\=]/;

/**
 * Returns a fast prefilter on stored records. It accepts every match and few others, so that a list need not decode the rest.
 *
 * @param now milliseconds since 1970
 */
export function predicateOf(scope: Scope, filter: ContentFilter, now: number): RecordPredicate {
  const { vmId, vmIdPrefix, hostname, tag, text, expiresWithin, isMissing, label, role, purpose, environment } = filter;
  const metadata = [label, role, purpose, environment];
  const patterns = [text, vmId, vmIdPrefix, hostname?.replace(/\.$/, ''), tag, filter.host, ...metadata].flatMap(
    patternsOf,
  );

  const facts =
    (isMissing === true ? factMaskOf('missing_since') : 0) |
    (expiresWithin === undefined ? 0 : factMaskOf('expires_at')) |
    (tag === undefined ? 0 : factMaskOf('tags')) |
    (filter.lifetime === undefined ? 0 : factMaskOf('lifetime')) |
    (metadata.every((each) => each === undefined) ? 0 : factMaskOf('meta'));

  // For a limited caller, do not skip groups of records. Whether a group can be skipped depends on all of its records, including those that
  // the caller must learn nothing about.
  const nearby = isLimited(scope) ? 0 : facts;
  const indexed = isLimited(scope) ? undefined : patterns.find(({ bytes }) => bytes.length > 1);
  const until = expiresWithin === undefined ? undefined : now + expiresWithin * 1000;

  return (cursor) => {
    if (nearby !== 0 && (cursor.factsNearby & nearby) !== nearby) return cursor.skipNearby();
    if (indexed && !cursor.isNear(indexed)) return cursor.skipNearby();
    if (facts !== 0 && (cursor.facts & facts) !== facts) return false;
    if (until !== undefined && cursor.expiry > until) return false;
    for (const pattern of patterns) if (!cursor.contains(pattern)) return cursor.isWide;
    return true;
  };
}

/** Returns a pattern for the longest part of a text that appears literally in a stored record, if there is such a part. */
function patternsOf(text = ''): BytePattern[] {
  const [longest = ''] = text.split(NOT_LITERAL).sort((a, b) => b.length - a.length);
  return longest === '' ? [] : [new BytePattern(longest)];
}
