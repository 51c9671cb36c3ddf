import type { Network } from '../../../core/pool/network/network.ts';
import { networkStatusOf } from '../../../core/pool/network/network-status.ts';
import { fullnessOf } from '../../../core/pool/space/counts.ts';
import type { Block } from '../../../core/pool/tree/tree.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import type { TreeEntry } from './containers.ts';
import { fullPercentOf, type NetworkRoom } from '../../../core/pool/decide/choice/room.ts';

type Key = string | number | bigint;
/** Undefined if the caller has not asked for statistics, and so cannot sort by them. */
type RoomOf = ((network: Network) => NetworkRoom) | undefined;
type KeyOf = (block: Block, roomOf: RoomOf) => Key;
type MetadataField = 'account' | 'environment' | 'tier' | 'region' | 'site' | 'platform' | 'role' | 'owner';

const metadata = (field: MetadataField) => (block: Block) => block.settings.meta?.[field] ?? '';

function counted(keyOf: (room: NetworkRoom) => Key): KeyOf {
  return (block, roomOf) => (roomOf && block.kind === 'network' ? keyOf(roomOf(block)) : -1);
}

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
  allocated_ips: counted(({ whole }) => whole.allocated),
  available_ips: counted(({ whole }) => whole.available),
  utilization_percent: counted(({ whole }) => fullnessOf(whole)),
  fits: counted(({ fits }) => fits),
  full_percent: counted(fullPercentOf),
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
  roomOf: RoomOf,
): Promise<TreeEntry[]> {
  const field: KeyOf = KEYS[order.replace('-', '') as keyof typeof KEYS];
  const keyOf = (block: Block) => field(block, roomOf);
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
