import type { Static } from 'typebox';
import * as Type from 'typebox';
import { Event } from './events.ts';
import { nullable } from '../schema.ts';

// Summaries of changes, for programs that display the current state and need to know when to reload it.

/** Maximum number of entries in the `changes` of one message. */
export const MAX_CHANGES = 100;
/** Maximum number of events in the `latest` of one message. */
export const MAX_LATEST = 8;

const Change = Type.Object({
  type: Event.properties.type,
  network_id: nullable(Type.String(), 'null if the events belong to no network'),
  count: Type.Integer({ description: 'events of this type in this network' }),
});
export type Change = Static<typeof Change>;

export const Activity = Type.Object({
  count: Type.Integer({ description: 'the number of events since the previous message' }),
  changes: Type.Array(Change, { description: `these events by type and network; at most ${MAX_CHANGES}` }),
  has_more: Type.Boolean({
    description: 'whether changes was truncated; if so, assume that anything may have changed',
  }),
  latest: Type.Optional(
    Type.Array(Event, {
      description: `the last ${MAX_LATEST} events, oldest first; only for roles that may read events`,
    }),
  ),
});
export type Activity = Static<typeof Activity>;
