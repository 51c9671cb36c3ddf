import type { Network } from '../../../core/pool/network/network.ts';
import { networkStatusOf } from '../../../core/pool/network/network-status.ts';
import { type Counts, fullnessOf } from '../../../core/pool/space/counts.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { TreeEntry } from './containers.ts';

type Key = string | number | bigint;
type CountsIn = (network: Network) => Counts;
type KeyOf = (block: Block, countsIn: CountsIn) => Key;
type MetadataField = 'account' | 'environment' | 'tier' | 'region' | 'site' | 'platform' | 'role' | 'owner';

const metadata = (field: MetadataField) => (block: Block) => block.settings.meta?.[field] ?? '';

/** The fields that the tree can be sorted by. Containers have no counts, so they get -1, which is less than any network's count. */
const KEYS = {
  cidr: ({ cidr }) => (BigInt(cidr.family) << 128n) + cidr.base,
  name: ({ settings }) => settings.name ?? '',
  vrf: ({ vrf }) => vrf,
  kind: ({ kind }) => kind,
  status: ({ settings }) => networkStatusOf(settings),
  account: metadata('account'),
  environment: metadata('environment'),
  tier: metadata('tier'),
  region: metadata('region'),
  site: metadata('site'),
  platform: metadata('platform'),
  role: metadata('role'),
  owner: metadata('owner'),
  vlan: ({ settings }) => settings.meta?.vlan ?? 0,
  created_at: ({ created_at }) => created_at,
  allocated_ips: (block, countsIn) => (block.kind === 'network' ? countsIn(block).allocated : -1),
  available_ips: (block, countsIn) => (block.kind === 'network' ? countsIn(block).available : -1),
  utilization_percent: (block, countsIn) => (block.kind === 'network' ? fullnessOf(countsIn(block)) : -1),
} as const satisfies Record<string, KeyOf>;

/** A field, with a `-` before it for descending order. */
type Order = keyof typeof KEYS | `-${keyof typeof KEYS}`;

/**
 * Returns the first `count` entries of the tree in the given order; ties stay in address order. It discards other entries as it goes, so
 * that the first page of a large tree needs no sort of all networks.
 *
 * @param list lists the tree, and may skip the networks for which `isNeeded` returns false
 */
export async function sortTree(
  list: (isNeeded: (block: Block) => boolean) => AsyncIterable<TreeEntry[]>,
  order: Order,
  count: number,
  countsIn: CountsIn,
): Promise<TreeEntry[]> {
  const field: KeyOf = KEYS[order.replace('-', '') as keyof typeof KEYS];
  const keyOf = (block: Block) => field(block, countsIn);
  const sign = order.startsWith('-') ? -1 : 1;
  const collator = new Intl.Collator('en', { numeric: true });
  const compare = (a: Key, b: Key) => {
    if (a === b) return 0;
    return typeof a === 'string' && typeof b === 'string' ? collator.compare(a, b) : Number(a > b) - Number(a < b);
  };
  const slicer = new TimeSlicer();
  let kept: { readonly key: Key; readonly entry: TreeEntry }[] = [];
  /** Only entries that sort before this key can be among the first `count`. */
  let bound: Key | undefined;
  const trim = async () => (await slicer.sort(kept, (a, b) => sign * compare(a.key, b.key))).slice(0, count);
  for await (const slice of list((block) => bound === undefined || sign * compare(keyOf(block), bound) < 0)) {
    for (const entry of slice) kept.push({ key: keyOf(entry.block), entry });
    if (kept.length < 2 * count) continue;
    kept = await trim();
    bound = kept.at(-1)?.key;
  }
  return (await trim()).map(({ entry }) => entry);
}
