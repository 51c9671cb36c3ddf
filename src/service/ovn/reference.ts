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
/** The limit on the value of a label. A longer text continues in the labels `NAME.2`, `NAME.3`, and so on. */
const LABEL_LENGTH = 255;

type Labels = Readonly<Record<string, string>>;

function textIn(labels: Labels | undefined, name: string): string | undefined {
  let text = labels?.[name];
  for (let part = 2; text !== undefined && labels?.[`${name}.${part}`] !== undefined; part++)
    text += labels[`${name}.${part}`] ?? '';
  return text;
}

function labelsOf(name: string, text: string): [string, string][] {
  const parts = text.match(new RegExp(`.{1,${LABEL_LENGTH}}`, 'gs')) ?? [];
  return parts.map((part, at) => [at === 0 ? name : `${name}.${at + 1}`, part]);
}

export function isSameReference(a: Reference, b: Reference): boolean {
  return a.cluster === b.cluster && a.workload === b.workload;
}

export function referencesOf({ meta }: Attributes): Reference[] {
  return LABELS.flatMap((label) => {
    const [, cluster, workload] = /^([^/]+)\/(.+)$/s.exec(textIn(meta?.labels, label) ?? '') ?? [];
    return cluster === undefined || workload === undefined ? [] : [{ cluster, workload }];
  });
}

/** What OVN-Kubernetes calls the owner, such as a VM; undefined: the address belongs to its workload. */
export function ownerIn({ meta }: Attributes): string | undefined {
  return textIn(meta?.labels, OWNER_LABEL);
}

/** The change that sets the references, and keeps other labels. */
export function withReferences(before: Attributes, references: readonly Reference[], owner?: string): AttributesSpec {
  const others = Object.entries(before.meta?.labels ?? {}).filter(
    ([label]) => !LABELS.includes(label.replace(/\.\d+$/, '')),
  );
  const own = references.flatMap(({ cluster, workload }, at) => labelsOf(LABELS[at] ?? '', `${cluster}/${workload}`));
  return { meta: { labels: Object.fromEntries([...others, ...own, ...labelsOf(OWNER_LABEL, owner ?? '')]) } };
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
  const pattern = new BytePattern(JSON.stringify(`${cluster}/${workload ?? ''}`.slice(0, LABEL_LENGTH)).slice(1, -1));
  for (const allocation of network.scan((cursor) => cursor.contains(pattern) || cursor.isWide)) {
    if (typeof allocation === 'number') continue;
    for (const found of referencesOf(allocation.attributes)) {
      if (isSameReference(found, { cluster, workload: workload ?? found.workload })) yield { ...found, allocation };
    }
  }
}
