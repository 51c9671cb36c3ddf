import type { Activity } from '../client/client.ts';
import { consoleUrlOf } from './root.ts';

/** How long pages wait for the stream to open, in milliseconds. Without a limit, a proxy that buffers it would keep them empty. */
const CONNECT_MS = 2000;
/** The delay before reconnecting after the service has refused the stream, in milliseconds. */
const RETRY_MS = 2000;

/** Receives each message of the stream. It gets undefined when the stream opens or reopens, because changes may have been missed. */
type Listener = (activity: Activity | undefined) => void;

/** The stream of server-sent events in which the service summarizes changes. It reconnects until it is closed. */
export class LiveConnection {
  /** Resolves when the first attempt to connect has succeeded, failed, or taken too long. */
  readonly started: Promise<unknown>;
  isLost = false;
  readonly #listeners = new Set<Listener>();
  readonly #onState: () => void;
  readonly #onError: () => void;
  #source: EventSource;
  #retry: ReturnType<typeof setTimeout> | undefined;

  /**
   * @param onState called when {@link isLost} changes
   * @param onError called when the stream ends or cannot be opened: the session may have ended, or the service may be down
   */
  constructor(onState: () => void, onError: () => void) {
    this.#onState = onState;
    this.#onError = onError;
    this.#source = this.#connect();
    this.started = new Promise((resolve) => {
      for (const type of ['open', 'error']) this.#source.addEventListener(type, resolve);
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
    this.#source.close();
  }

  #connect(): EventSource {
    const source = new EventSource(consoleUrlOf('/api/v1/activity'));
    source.onmessage = ({ data }: MessageEvent<string>) => this.#publish(JSON.parse(data) as Activity);
    source.onopen = () => {
      this.#setLost(false);
      this.#publish(undefined);
    };
    source.onerror = () => {
      this.#setLost(true);
      this.#onError();
      // The browser connects again by itself, except after a response with an error.
      if (source.readyState !== EventSource.CLOSED) return;
      this.#retry = setTimeout(() => (this.#source = this.#connect()), RETRY_MS);
    };
    return source;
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
