import { parseRange } from '../net/range.ts';
import type { StrategyName } from './space/strategy.ts';

/** A pool in a network: a named range with a purpose. What is absent is as in the network. */
export interface PoolSettings {
  /** Unique in its network. */
  readonly name: string;
  /** In the form of {@link ../net/range.ts}. The pools of a network do not overlap. */
  readonly range: string;
  /** Such as dhcp, static, vip, or nat; only people read it. */
  readonly purpose?: string;
  readonly strategy?: StrategyName;
  /** The lease of an allocation that asks for none; seconds. Absent: the longest one, or none. */
  readonly ttl?: number;
  /** The shortest and the longest lease; seconds. */
  readonly min_ttl?: number;
  readonly max_ttl?: number;
  /** See {@link ./events.ts NetworkSettings}. */
  readonly cooldown_seconds?: number;
  /** How many addresses are allocated in it at most. */
  readonly max_addresses?: number;
}

/** What two pools of a network must not have in common, as text; undefined: nothing. */
export function findPoolConflict(pools: readonly PoolSettings[]): string | undefined {
  const names = new Set(pools.map(({ name }) => name));
  if (names.size < pools.length) return 'two pools have the same name';
  const ranges = pools.flatMap(({ range }) => parseRange(range) ?? []).sort((a, b) => (a.first < b.first ? -1 : 1));
  const overlaps = ranges.some(({ first }, index) => first <= (ranges[index - 1]?.last ?? -1n));
  return overlaps ? 'two pools overlap' : undefined;
}
