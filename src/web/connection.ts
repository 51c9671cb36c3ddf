import type { Activity } from '../client/client.ts';
import { messagesIn } from '../client/events.ts';
import { consoleUrlOf } from './root.ts';
import { fetchFromService } from './service-fetch.ts';

/** How long pages wait for the stream to open, in milliseconds. Without a limit, a proxy that buffers it would keep them empty. */
const CONNECT_MS = 2000;
/** The delay before reconnecting after the stream has ended or was refused, in milliseconds. */
const RETRY_MS = 2000;
/** How long the stream may be silent before it counts as lost, in milliseconds. The service sends a heartbeat every 15 seconds. */
const SILENCE_MS = 25_000;
const STREAM_TYPE = 'text/event-stream';

/** Receives each message of the stream. It gets undefined when the stream opens or reopens, because changes may have been missed. */
type Listener = (activity: Activity | undefined) => void;

/**
 * The stream of server-sent events in which the service summarizes changes. It reconnects until it is closed. It uses `fetch`, because an
 * EventSource cannot send the session's key.
 */
export class LiveConnection {
  /** Resolves when the first attempt to connect has succeeded, failed, or taken too long. */
  readonly started: Promise<unknown>;
  isLost = false;
  readonly #listeners = new Set<Listener>();
  readonly #onState: () => void;
  readonly #onError: () => void;
  #isClosed = false;
  #request = new AbortController();
  #retry: ReturnType<typeof setTimeout> | undefined;
  #silence: ReturnType<typeof setTimeout> | undefined;

  /**
   * @param onState called when {@link isLost} changes
   * @param onError called when the stream ends, falls silent, or cannot be opened: the session may have ended, or the service may be down
   */
  constructor(onState: () => void, onError: () => void) {
    this.#onState = onState;
    this.#onError = onError;
    this.started = new Promise<void>((resolve) => {
      void this.#connect(resolve);
      setTimeout(resolve, CONNECT_MS);
    });
  }

  /** @returns a function that removes the listener */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    clearTimeout(this.#retry);
    this.#isClosed = true;
    this.#request.abort();
  }

  /** @param onAttempted called when the stream has opened, or has failed to */
  async #connect(onAttempted?: () => void): Promise<void> {
    this.#request = new AbortController();
    this.#watch();
    await this.#read(onAttempted).catch(() => undefined); // the page shows only that the stream is lost
    onAttempted?.();
    clearTimeout(this.#silence);
    if (this.#isClosed) return;

    this.#retry = setTimeout(() => void this.#connect(), RETRY_MS);
    this.#setLost(true);
    this.#onError();
  }

  async #read(onOpen?: () => void): Promise<void> {
    const { ok, headers, body } = await fetchFromService(consoleUrlOf('/api/v1/activity'), {
      headers: { Accept: STREAM_TYPE },
      cache: 'no-store', // otherwise a second tab would wait for the first one's response to end
      signal: this.#request.signal,
    });
    if (!ok || !body || !headers.get('Content-Type')?.startsWith(STREAM_TYPE)) return;

    this.#setLost(false);
    this.#publish(undefined);
    onOpen?.();
    for await (const { data } of messagesIn(textPiecesOf(body, () => this.#watch()))) {
      if (data !== undefined) this.#publish(JSON.parse(data) as Activity);
    }
  }

  /** Ends the request unless something arrives in time. A service that hangs does not close its connections. */
  #watch(): void {
    clearTimeout(this.#silence);
    this.#silence = setTimeout(() => this.#request.abort(), SILENCE_MS);
  }

  #publish(activity: Activity | undefined): void {
    for (const listener of this.#listeners) listener(activity);
  }

  #setLost(isLost: boolean): void {
    if (isLost === this.isLost) return;
    this.isLost = isLost;
    this.#onState();
  }
}

/** Safari cannot iterate over a stream with `for await`. */
async function* textPiecesOf(body: NonNullable<Response['body']>, onPiece: () => void): AsyncGenerator<string> {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  for (let piece = await reader.read(); !piece.done; piece = await reader.read()) {
    onPiece();
    yield piece.value;
  }
}
