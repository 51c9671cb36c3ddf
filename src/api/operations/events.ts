import { Activity } from '../schemas/activity.ts';
import { Event, EVENT_TYPE_LIST, EventList } from '../schemas/events.ts';
import { type Operations, PAGE, PLACEMENT_PARAMETERS } from './operation.ts';
import { NAME, query, TEXT, TIME, VRF } from './parameter.ts';

/** Past events, and streams of new events. */
export const EVENT_OPERATIONS = {
  '/api/v1/events': {
    get: {
      summary: 'List events, oldest first; with text/event-stream, also stream new events',
      permission: 'audit',
      rateClass: 'read',
      parameters: [
        ...PAGE,
        query('after', 'only events after this ID, like the Last-Event-ID header', TEXT),
        query('since', 'only events at or after this time; for a stream, the default is now', TIME),
        query('type', 'only these types, separated by commas', EVENT_TYPE_LIST),
        query('network', 'only events of this network: its id, or its name or CIDR while it exists', NAME),
        query('vrf', 'only events of networks in this VRF', VRF),
        query('tenant', 'only events of networks that belonged to this tenant at the time', NAME),
        ...PLACEMENT_PARAMETERS,
      ],
      responses: { 200: EventList },
      lines: Event,
      isStream: true,
      errors: [400, 404, 409, 410, 503],
    },
  },
  '/api/v1/activity': {
    get: {
      summary: 'Stream summaries of changes, at most two messages per second; send Accept: text/event-stream',
      permission: 'watch',
      catchesUp: false,
      allowsHostTokens: true,
      rateClass: 'read',
      responses: { 200: { type: 'string', description: 'one object in each data: field', contentSchema: Activity } },
      contentType: 'text/event-stream',
      errors: [400, 503],
    },
  },
} as const satisfies Operations;
