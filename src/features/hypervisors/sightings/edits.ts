import { agentListing, AGENTS } from '../../observed/agents.ts';
import type { ListingEvent } from '../../observed/events.ts';
import { groupsOf, splitForEvents } from '../../observed/parts.ts';
import type { Observation, Resource } from '../../observed/resource.ts';

/** A change of one stored sighting. */
export interface Edit {
  readonly type: 'resources_observed' | 'resources_seen' | 'resources_forgotten';
  readonly vrf: string;
  readonly resource: Resource;
}

export function forget({ region, resource }: Observation): Edit {
  return { type: 'resources_forgotten', vrf: region, resource };
}

/** @param at milliseconds since 1970 */
export function listingEventsOf(edits: readonly Edit[], at: number): ListingEvent[] {
  return groupsOf(edits, ({ type, vrf, resource }) => `${type} ${vrf} ${resource.kind}`).flatMap(
    (group): ListingEvent[] => {
      const [{ type, vrf, resource }] = group;
      const subject = { at, provider: AGENTS, ...agentListing(vrf, resource.kind) };
      const all = group.map((edit) => edit.resource);
      return type === 'resources_observed'
        ? [...splitForEvents(all)].map((resources) => ({ type, ...subject, resources }))
        : [...splitForEvents(all.map(({ id }) => id))].map((ids) => ({ type, ...subject, ids }));
    },
  );
}
