// Step 2, continued: records a running guest for the host that lists it, once the list of its recorded host no longer runs it.
// A floating address never moves. If the recorded host sends no list, nothing moves, and the response only has a warning.
import { TimeSlicer } from '../../base/timing/time-slicer.ts';
import type { LocatedAllocation } from '../pool/allocation/located-allocation.ts';
import { isOnHost } from '../pool/decide/host.ts';
import { decideUpdate } from '../pool/decide/update.ts';
import { otherHostProblem } from './advice.ts';
import { factKeyOf, isRepeatedFact, recordFor, showTwoGuests } from './facts.ts';
import { changeInBatches, type ReceivedList } from './list.ts';
import { isReleasedByAgent } from './other-programs.ts';

/** The cost of checking one address; see {@link TimeSlicer.isDue}. */
const CHECK = 20;

export async function moveRunningGuests(list: ReceivedList): Promise<void> {
  const { source, facts, log } = list;
  const { host, kind } = source;
  const moved = await changeInBatches(list, await findMovable(list), (current, origin) => {
    const result = current.filter((located) => mayMove(list, located));
    const events = result.flatMap(({ network, allocation }) => decideUpdate(network, allocation, { host }, origin));
    return { events: kind === 'list' ? events : [], result };
  });

  await new TimeSlicer().each(
    moved,
    (located) => {
      const fact = facts.get(factKeyOf(located));
      if (!fact) return;
      list.moved.push(fact);
      if (kind !== 'list') return;

      const { vm_id, ip } = fact;
      fact.place = host;
      fact.since = source.number;
      log?.repaired({ vm_id, ip, host }, `Recorded ${ip} of ${vm_id} for ${host}, where its guest runs`);
    },
    CHECK,
  );
}

/** Looks at the running guests that are recorded elsewhere. Returns those that can move, and notes the trouble with the others. */
async function findMovable(list: ReceivedList): Promise<LocatedAllocation[]> {
  const { core, source, memory } = list;
  const slicer = new TimeSlicer();
  const strays = await slicer.filter(
    list.facts.values(),
    ({ says, place }) => says === 'runs' && place !== source.host,
  );

  const movable: LocatedAllocation[] = [];
  for (const fact of strays) {
    if (slicer.isDue(CHECK + memory.size)) await slicer.pause();
    const network = core.pool.find(fact.networkId ?? '');
    const allocation = recordFor(network, fact);
    if (!network || !allocation) continue;
    if (allocation.attributes.floating || isOnHost(allocation.attributes, source.host)) continue;

    const located = { network, allocation };
    // A move would end the alarm about a second guest that only a refused list runs.
    const hasSecondGuest = memory.runsOf(located).some((other) => showTwoGuests(fact, other));
    if (!hasSecondGuest && mayMove(list, located)) {
      movable.push(located);
      continue;
    }

    fact.withheldFor = fact.key;
    const needsOperator = source.isForeign || memory.runsNowhereElse(located, source.host);
    if (needsOperator && isRepeatedFact(fact)) fact.problem = otherHostProblem(list, fact, allocation);
  }
  return movable;
}

/** A host's own token can take no VM from another host. Agents and migrations report their hosts themselves. */
function mayMove({ scope, source, memory, agents }: ReceivedList, located: LocatedAllocation): boolean {
  if (scope.host !== undefined || located.allocation.attributes.migrating_to !== undefined) return false;
  return !source.isForeign && !isReleasedByAgent(agents, located) && memory.runsNowhereElse(located, source.host);
}
