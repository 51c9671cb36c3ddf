import type { PoolEvent } from '../../../core/pool/events/events.ts';
import { isSameVm } from '../../../core/pool/owner/normalize.ts';
import type { CoreState } from '../../../core/engine/state.ts';

/**
 * Copies `linked_uuid` to each new address of a linked VM, whichever use case allocates it, so that the VM's host serves that address too.
 */
export function withInheritedLinks(
  { pool, realms }: Pick<CoreState, 'pool' | 'realms'>,
  events: readonly PoolEvent[],
): readonly PoolEvent[] {
  if (!pool.mayHaveLinks) return events;
  const ended = new Set(events.map(endedLinkOf));
  return events.map((event) => {
    if (event.type !== 'ip_allocated' && event.type !== 'ip_adopted') return event;
    const network = pool.find(event.network);
    if (!network || event.vm_id === '' || event.linked_uuid !== undefined) return event;
    const [linked_uuid] = pool
      .ofVm(event.vm_id)
      .filter((each) => isSameVm(each.allocation.vm_id, event.vm_id))
      .filter((each) => realms.keyOf(each.network) === realms.keyOf(network))
      .flatMap(({ allocation }) => allocation.attributes.linked_uuid ?? []);
    return linked_uuid === undefined || ended.has(linked_uuid) ? event : { ...event, linked_uuid };
  });
}

function endedLinkOf(event: PoolEvent): string | null | undefined {
  return event.type === 'ip_updated' && event.linked_uuid === undefined ? event.before?.linked_uuid : undefined;
}
