import { BytePattern } from '../../collections/byte-pattern.ts';
import type { Allocation } from '../../pool/allocation.ts';
import type { Attributes } from '../../pool/attributes.ts';
import type { AttributesSpec } from '../../pool/decide/update.ts';
import type { Network } from '../../pool/network.ts';

/** A workload that uses an address. It is kept in a label of the allocation, as `cluster/workload`. */
export interface Reference {
  /** Without a slash. */
  readonly cluster: string;
  readonly workload: string;
}

/** A VM has one on each side of a live migration, and no more. */
const LABELS: readonly string[] = ['ovn/reference-1', 'ovn/reference-2'];
export const MAX_REFERENCES = LABELS.length;
const OWNER_LABEL = 'ovn/owner';

export function isSameReference(a: Reference, b: Reference): boolean {
  return a.cluster === b.cluster && a.workload === b.workload;
}

export function referencesOf({ meta }: Attributes): Reference[] {
  return LABELS.flatMap((label) => {
    const [, cluster, workload] = /^([^/]+)\/(.+)$/s.exec(meta?.labels?.[label] ?? '') ?? [];
    return cluster === undefined || workload === undefined ? [] : [{ cluster, workload }];
  });
}

/** What OVN-Kubernetes calls the owner, such as a VM; undefined: the address belongs to its workload. */
export function ownerIn({ meta }: Attributes): string | undefined {
  return meta?.labels?.[OWNER_LABEL];
}

/** The change that sets the references, and keeps other labels. */
export function withReferences(before: Attributes, references: readonly Reference[], owner?: string): AttributesSpec {
  const others = Object.entries(before.meta?.labels ?? {}).filter(([label]) => !LABELS.includes(label));
  const own = references.map(({ cluster, workload }, at) => [LABELS[at] ?? '', `${cluster}/${workload}`] as const);
  const labels = { ...Object.fromEntries([...others, ...own]), ...(owner !== undefined && { [OWNER_LABEL]: owner }) };
  return { meta: { labels } };
}

/**
 * The references of a cluster in a network, in the order of their addresses. It searches the bytes of all allocations, because
 * labels have no index.
 *
 * @param workload undefined: those of all
 */
export function* referencesIn(
  network: Network,
  cluster: string,
  workload?: string,
): Generator<Reference & { readonly allocation: Allocation }> {
  // Labels are kept as JSON, which escapes some characters.
  const pattern = new BytePattern(JSON.stringify(`${cluster}/${workload ?? ''}`).slice(1, -1));
  for (const allocation of network.scan((cursor) => cursor.contains(pattern) || cursor.isWide)) {
    if (typeof allocation === 'number') continue;
    for (const found of referencesOf(allocation.attributes)) {
      if (isSameReference(found, { cluster, workload: workload ?? found.workload })) yield { ...found, allocation };
    }
  }
}
