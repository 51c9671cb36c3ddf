import type { Context } from 'koa';
import type { EVENT_OPERATIONS } from '../../../api/operations/events.ts';
import { invalid } from '../../../api/validation/fields.ts';
import type { Events } from '../../../features/ipam/history/events.ts';
import type { Recorded } from '../../../features/ipam/history/history.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import { scopeOf } from '../access.ts';
import { ActivityStreams } from '../streams/activity-streams.ts';
import type { CallerIds } from '../caller-ids.ts';
import type { Handlers } from '../endpoints.ts';
import { acceptsStream, type EventStream, STREAM_TYPE } from '../streams/event-stream.ts';
import { EventStreams } from '../streams/event-streams.ts';
import { EventViews, published } from '../../event-view.ts';
import { ENDLESS } from '../limits/load.ts';
import type { RateLimits } from '../limits/rate-limits.ts';
import { OpenStreams } from '../streams/open-streams.ts';
import { parseCursor, respondList, pageRequestOf, toSlices } from '../pagination.ts';

interface Services {
  readonly events: Events;
}

const DEFAULT_LIMIT = 100;
const LAST_ID = 'Last-Event-ID';

/**
 * The handlers of the event list, the live event stream, and the activity stream, which summarizes events.
 *
 * @param limits if undefined, there is no limit on the streams of a single caller
 */
export function eventHandlers(
  { events }: Services,
  callerIds: CallerIds,
  limits: RateLimits | undefined,
): Handlers<typeof EVENT_OPERATIONS> {
  const open = new OpenStreams();
  const streams = new EventStreams(events, callerIds, open);
  const activity = new ActivityStreams(events, callerIds, open);
  const { view } = new EventViews();
  const parseId = (scope: Scope, field: string, text: string) => {
    const id = callerIds.read(scope, text);
    if (id !== undefined) return id;
    throw invalid(field, 'use an event ID from this service, or omit it');
  };

  return {
    'GET /api/v1/events': async (ctx, { query: { limit, cursor, after: id, since, type: types, ...filter } }) => {
      const scope = scopeOf(ctx);
      const last = ctx.get(LAST_ID);
      const after = last === '' ? id && parseId(scope, 'after', id) : parseId(scope, LAST_ID, last);
      const wanted = await events.resolve(scope, { ...filter, types });
      const where = events.where(scope, wanted);

      ctx.vary('Accept');
      if (acceptsStream(ctx)) {
        const start = after === undefined && since === undefined ? undefined : { after, since, where };
        respondStream(ctx, await streams.open(scope, wanted, start, limits?.callerOf(ctx.req, scope)));
        return;
      }

      const page = parseCursor(cursor, (text) => callerIds.read(scope, text));
      const selects = published(events.selects(scope, wanted));
      const found = toSlices(events.list(selects, { after: page ?? after, since, where }, scope.isAbandoned));
      const show = ({ id, event }: Recorded) => view({ id: callerIds.show(scope, id), event });
      await respondList(ctx, pageRequestOf(ctx, limit, DEFAULT_LIMIT), found, show, (each) =>
        callerIds.show(scope, each.id),
      );
    },

    'GET /api/v1/activity': (ctx) => {
      // A client that expects JSON would wait for the end of the response forever.
      if (!acceptsStream(ctx)) throw invalid('Accept', `this route is an endless stream; send Accept: ${STREAM_TYPE}`);
      const scope = scopeOf(ctx);
      respondStream(ctx, activity.open(scope, limits?.callerOf(ctx.req, scope)));
    },
  };
}

function respondStream(ctx: Context, stream: EventStream): void {
  ctx.type = STREAM_TYPE;
  ctx.set('X-Accel-Buffering', 'no'); // nginx would collect 8 KiB first
  ctx.body = stream;
  ctx.res.emit(ENDLESS);
}
