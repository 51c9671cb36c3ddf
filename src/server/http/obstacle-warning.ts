import type { Context } from 'koa';
import { WARNING_LIMITS } from '../../api/values/warning-limits.ts';
import type { LocatedAllocation } from '../../core/pool/allocation/located-allocation.ts';
import type { AllocationOutcome } from '../../core/allocations/allocations.ts';
import type { ObservedObstacles } from '../../features/hypervisors/sightings/obstacles.ts';
import { scopeOf } from './access.ts';
import { addWarnings } from './warning.ts';

/** Warns of the allocations in a response whose addresses another device was using, or for which another address was meant. */
export function warnOfObstacles(
  ctx: Context,
  observedObstacles: ObservedObstacles,
  results: readonly (LocatedAllocation | AllocationOutcome)[],
): void {
  for (const result of results) {
    if (!('allocation' in result)) continue;
    const text =
      observedObstacles.warningFor(scopeOf(ctx), result) ?? ('warnings' in result ? result.warnings?.[0] : undefined);
    if (text === undefined) continue;
    if ([ctx.res.getHeader('Warning')].flat().length >= WARNING_LIMITS.obstacles) return;
    addWarnings(ctx, text);
  }
}
