import { Activity } from '../schemas/activity.ts';
import { Event, EVENT_TYPE_LIST, EventList } from '../schemas/events.ts';
import { type Operations, PAGE, PLACEMENT } from './operation.ts';
import { NAME, query, TEXT, TIME, VRF } from './parameter.ts';

/** What happened, and what happens. */
export const EVENT_OPERATIONS = {
  '/api/v1/events': {
    get: {
      summary: 'List events, oldest first; as text/event-stream, also those to come',
      permission: 'audit',
      rateClass: 'read',
      parameters: [
        ...PAGE,
        query('after', 'only events behind the one with this id, as the header Last-Event-ID', TEXT),
        query('since', 'only events at or after this time; of a stream, the default is now', TIME),
        query('type', 'only these types, separated by commas', EVENT_TYPE_LIST),
        query('network', 'only of this network: its id, or its name or CIDR while it exists', NAME),
        query('vrf', 'only of networks in this VRF', VRF),
        query('tenant', 'only of networks that this tenant had at the time', NAME),
        ...PLACEMENT,
      ],
      responses: { 200: EventList },
      lines: Event,
      isStream: true,
      errors: [400, 404, 409, 410, 503],
    },
  },
  '/api/v1/activity': {
    get: {
      summary: 'Watch what changes, summed up in at most two messages a second; send Accept: text/event-stream',
      permission: 'watch',
      allowsHostTokens: true,
      rateClass: 'read',
      responses: { 200: { type: 'string', description: 'data: has one object each', contentSchema: Activity } },
      contentType: 'text/event-stream',
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
