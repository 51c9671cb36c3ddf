import { BytePattern } from '../../../base/collections/byte-pattern.ts';
import { markOf, type OvnReference, ovnSearchText } from '../../../core/own-labels.ts';
import type { Allocation } from '../../../core/pool/allocation/allocation.ts';
import type { Attributes } from '../../../core/pool/allocation/attributes.ts';
import type { Network } from '../../../core/pool/network/network.ts';

export function isSameReference(a: OvnReference, b: OvnReference): boolean {
  return a.cluster === b.cluster && a.workload === b.workload;
}

export function referencesOf({ meta }: Attributes): OvnReference[] {
  return [...(markOf(meta, 'ovnReferences') ?? [])];
}

/** Returns OVN-Kubernetes' name for the owner of an address, such as a VM. Undefined if the address belongs to its workload. */
export function ownerIn({ meta }: Attributes): string | undefined {
  return markOf(meta, 'ovnOwner');
}

/**
 * Yields a cluster's references in a network, in address order. A reference records that a workload uses an address. References are stored
 * as labels, which have no index, so this searches the bytes of all allocations.
 *
 * @param workload if undefined, the references of all workloads are returned
 */
export function* referencesIn(
  network: Network,
  cluster: string,
  workload?: string,
): Generator<OvnReference & { readonly allocation: Allocation }> {
  // Labels are kept as JSON, which escapes some characters.
  const pattern = new BytePattern(JSON.stringify(ovnSearchText({ cluster, workload: workload ?? '' })).slice(1, -1));
  for (const allocation of network.scan((cursor) => cursor.contains(pattern) || cursor.isWide)) {
    if (typeof allocation === 'number') continue;
    for (const found of referencesOf(allocation.attributes)) {
      if (isSameReference(found, { cluster, workload: workload ?? found.workload })) yield { ...found, allocation };
    }
  }
}
