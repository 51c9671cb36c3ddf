import type { Context } from 'koa';
import type { Health } from '../../../core/engine/health.ts';
import type { FeedRequest, HostFeeds } from '../../../features/hypervisors/hosts/feed/host-feeds.ts';
import type { FeedMessage } from '../../../features/hypervisors/hosts/feed/message.ts';
import { scopeOf } from '../access.ts';
import { ENDLESS } from '../limits/load.ts';
import { NDJSON_TYPE } from '../ndjson.ts';
import { HostVmViews } from '../views/host-view.ts';
import { EventStream } from './event-stream.ts';

/** Sends the feeds of agents as lines of JSON. */
export class FeedStreams {
  readonly #feeds: HostFeeds;
  readonly #health: Pick<Health, 'phase'>;
  readonly #views = new HostVmViews();
  readonly #lines = new WeakMap<FeedMessage, Buffer>();

  constructor(feeds: HostFeeds, health: Pick<Health, 'phase'>) {
    this.#health = health;
    this.#feeds = feeds;
  }

  /** @throws PoolError as {@link HostFeeds.open} */
  async respond(ctx: Context, request: Omit<FeedRequest, 'signal'>): Promise<void> {
    const closed = new AbortController();
    if (ctx.res.closed) closed.abort();
    else ctx.res.once('close', () => closed.abort());
    const stream = new EventStream();
    await this.#feeds.open(
      scopeOf(ctx),
      { ...request, signal: closed.signal },
      {
        send: (message) => stream.pass(this.#lineOf(message)),
        end: () => stream.end(),
        fail: (error) => stream.destroy(error as Error),
      },
    );
    // Close the feed at once during a shutdown. The shutdown ends only the feeds that were open when it began, and would wait for this one.
    if (this.#health.phase === 'draining') closed.abort();
    ctx.type = NDJSON_TYPE;
    ctx.set('X-Accel-Buffering', 'no'); // nginx would collect 8 KiB first
    ctx.body = stream;
    ctx.res.emit(ENDLESS);
  }

  #lineOf(message: FeedMessage): Buffer {
    return this.#lines.getOrInsertComputed(message, () =>
      Buffer.from(`${JSON.stringify(this.#views.message(message))}\n`),
    );
  }
}
