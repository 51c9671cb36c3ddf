import type { Activity } from '../api/schemas/activity.ts';
import type { Event } from '../api/schemas/events.ts';
import { ApiError, Unreachable } from './errors.ts';
import type { PlacementQuery } from './records.ts';
import type { Transport } from './transport.ts';
import { sleep } from '../base/timing/retry.ts';

/** Selects events. All fields that are set must match. */
export interface EventFilter extends PlacementQuery {
  /** Types, separated by commas. */
  readonly type?: string | undefined;
  readonly network?: string | undefined;
  readonly vrf?: string | undefined;
  readonly tenant?: string | undefined;
}

export interface WatchOptions extends EventFilter {
  /** The id of the last event that is known already. */
  readonly after?: string | undefined;
  /** The RFC 3339 time to start from. Without `since` and `after`, only new events are returned. */
  readonly since?: string | undefined;
  /** Called each time the stream, or an attempt to reconnect, fails with a temporary error. The stream then resumes where it stopped. */
  readonly onInterrupted?: (error: unknown) => void;
}

const STREAM_TYPE = 'text/event-stream';
/** The delay before reconnecting, in milliseconds, unless the service sends another. */
const RETRY_MS = 2000;

/** A server-sent event. A message without data only carries the position to resume from. */
interface Message {
  readonly id: string | undefined;
  readonly data: string | undefined;
  readonly retry: number | undefined;
}

/**
 * Yields events as they happen. If the connection is lost, it reconnects and resumes after the last event.
 *
 * @throws Unreachable if the first connection fails; ApiError when the service refuses to continue
 */
export async function* streamEvents(
  transport: Transport,
  { after, since, onInterrupted, ...filter }: WatchOptions,
): AsyncGenerator<Event, never> {
  let retry = RETRY_MS;
  let isConnected = false;
  for (;;) {
    const start = after === undefined ? { since } : { after };
    try {
      const stream = transport.text('GET /api/v1/events', { query: { ...filter, ...start }, mediaType: STREAM_TYPE });
      for await (const message of messagesIn(stream)) {
        isConnected = true;
        retry = message.retry ?? retry;
        if (message.data !== undefined) yield JSON.parse(message.data) as Event;
        after = message.id ?? after;
      }
    } catch (error) {
      if (!isConnected || !isTemporary(error)) throw error;
      onInterrupted?.(error);
    }
    await sleep(retry);
  }
}

/** Yields summaries of changes until the service ends the stream. @throws ApiError, Unreachable */
export async function* watchActivity(transport: Transport): AsyncGenerator<Activity, void> {
  for await (const { data } of messagesIn(transport.text('GET /api/v1/activity', { mediaType: STREAM_TYPE }))) {
    if (data !== undefined) yield JSON.parse(data) as Activity;
  }
}

function isTemporary(error: unknown): boolean {
  return error instanceof Unreachable || (error instanceof ApiError && (error.status >= 500 || error.status === 429));
}

/** https://html.spec.whatwg.org/multipage/server-sent-events.html#parsing-an-event-stream, as this service writes it */
export async function* messagesIn(pieces: AsyncIterable<string>): AsyncGenerator<Message> {
  let rest = '';
  for await (const piece of pieces) {
    const blocks = (rest + piece).split('\n\n');
    rest = blocks.pop() ?? '';
    for (const block of blocks) yield messageOf(block);
  }
}

function messageOf(block: string): Message {
  const fields = new Map(
    block.split('\n').map((line): [string, string] => {
      const colon = line.indexOf(':');
      return [line.slice(0, colon), line.slice(colon + 1).trimStart()];
    }),
  );
  const retry = fields.get('retry');
  return { id: fields.get('id'), data: fields.get('data'), retry: retry === undefined ? undefined : Number(retry) };
}
