import { type Violation, wrong } from './checker.ts';
import type { Act, Story } from './grants.ts';

/** All machines have this process's clock. A node whose clock a fault has changed learns the time from the others, a little late. */
const TOLERANCE_MS = 2_000;

/**
 * Compares the times in responses, and those of the events in a node's history, with the true clock. A node reads its clock after the
 * owner's first request has begun, and before the first response that shows the result.
 */
export function checkTimes(acts: readonly Act[], stories: readonly Story[]): Violation[] {
  const byHolder = Map.groupBy(acts, ({ holder }) => holder);
  const found: Violation[] = [];
  const compare = (holder: string, what: string, time: number, known: number) => {
    const asked = byHolder.get(holder)?.[0]?.began ?? -Infinity;
    const error = Math.round(time - Math.min(Math.max(time, asked), known));
    if (Math.abs(error) > TOLERANCE_MS) {
      found.push(wrong('wrong time', `${what} of ${holder} is off by ${error} ms`, Math.max(asked, 0)));
    }
  };
  for (const { holder, verb, ttl, grant, ended, where } of acts) {
    if (grant && ttl !== undefined) {
      compare(holder, `${verb} at ${where}: the expiry`, grant.expires - ttl * 1000, ended);
    }
  }
  for (const { where, tenures, ended } of stories) {
    for (const { holder, grant, from, until } of tenures) {
      // An owner may have several allocations in turn: a request that timed out can take effect after its retry has been released.
      const shown = byHolder.get(holder)?.filter((act) => act.grant?.id === grant.id) ?? [];
      const granted = shown[0]?.ended ?? ended;
      const released = shown.find(({ verb }) => verb === 'release')?.ended ?? ended;
      compare(holder, `the history of ${where}: the allocation`, from, granted);
      if (until !== Infinity) compare(holder, `the history of ${where}: the release`, until, released);
    }
  }
  return found;
}
