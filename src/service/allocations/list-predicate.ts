import { BytePattern } from '../../collections/byte-pattern.ts';
import type { Attributes, Lifetime } from '../../pool/attributes.ts';
import { isOnHost } from '../../pool/decide/host.ts';
import { factsOf, type RecordPredicate } from '../../pool/table/record-cursor.ts';
import type { MetadataQuery } from '../../pool/metadata.ts';
import { isLimited, type Scope } from '../core/scope.ts';

/** The filters of a list that are about what an allocation has. */
export interface ContentFilter extends MetadataQuery {
  readonly vmId?: string | undefined;
  readonly vmIdPrefix?: string | undefined;
  readonly hostname?: string | undefined;
  readonly tag?: string | undefined;
  /** Only VMs that run on this host, or migrate to it. */
  readonly host?: string | undefined;
  readonly lifetime?: Lifetime | undefined;
  /** A part of any of its texts, in lower case. */
  readonly text?: string | undefined;
  /** Only leases that end within so many seconds. */
  readonly expiresWithin?: number | undefined;
  /** True: only those of VMs that the last list of live VMs did not have. */
  readonly isMissing?: boolean | undefined;
}

export function matchesHostAndLifetime(attributes: Attributes, { host, lifetime }: ContentFilter): boolean {
  return (
    (host === undefined || isOnHost(attributes, host)) && (lifetime === undefined || attributes.lifetime === lifetime)
  );
}

/** What a record may have in another form: what JSON escapes, the `=` of a label, and letters whose case only Unicode knows. */
const NOT_LITERAL = /[^ -~]|["\\=]/;

/**
 * Passes every allocation that matches a filter, and few others, so that a list need not read the rest.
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
    (isMissing === true ? factsOf('missing_since') : 0) |
    (expiresWithin === undefined ? 0 : factsOf('expires_at')) |
    (tag === undefined ? 0 : factsOf('tags')) |
    (filter.lifetime === undefined ? 0 : factsOf('lifetime')) |
    (metadata.every((each) => each === undefined) ? 0 : factsOf('meta'));
  // Records nearby may be those of others, which a limited caller must not learn about.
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

/** The longest part of a text that a record with this text has as it is. */
function patternsOf(text = ''): BytePattern[] {
  const [longest = ''] = text.split(NOT_LITERAL).sort((a, b) => b.length - a.length);
  return longest === '' ? [] : [new BytePattern(longest)];
}
