import { parseRange } from '../../../base/net/range.ts';
import type { StrategyName } from '../space/strategy.ts';

/** A pool: a named range inside a network. For an absent setting, the network's setting applies. */
export interface PoolSettings {
  /** Unique in its network. */
  readonly name: string;
  /** In the form of base/net/range.ts. The pools of a network do not overlap. */
  readonly range: string;
  /** A label such as dhcp, static, vip, or nat. It is informational only. */
  readonly purpose?: string;
  readonly strategy?: StrategyName;
  /** The lease in seconds for a request that specifies none. Defaults to `max_ttl`; without either, such an allocation never expires. */
  readonly ttl?: number;
  /** The minimum and maximum lease, in seconds. */
  readonly min_ttl?: number;
  readonly max_ttl?: number;
  /** Overrides the network's `cooldown_seconds`; see {@link ./network-settings.ts NetworkSettings}. */
  readonly cooldown_seconds?: number;
  /** The maximum number of allocated addresses in the pool. */
  readonly max_addresses?: number;
}

/** Describes a duplicate name or an overlap among the pools of a network. Returns undefined if there is none. */
export function findPoolConflict(pools: readonly PoolSettings[]): string | undefined {
  const names = new Set(pools.map(({ name }) => name));
  if (names.size < pools.length) return 'two pools have the same name';
  const ranges = pools.flatMap(({ range }) => parseRange(range) ?? []).sort((a, b) => (a.first < b.first ? -1 : 1));
  const overlaps = ranges.some(({ first }, index) => first <= (ranges[index - 1]?.last ?? -1n));
  return overlaps ? 'two pools overlap' : undefined;
}
