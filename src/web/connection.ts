import type { Activity } from '../client/client.ts';
import { urlOf } from './root.ts';

/** A proxy that buffers the stream must not keep the pages empty; milliseconds. */
const CONNECT_MS = 2000;
/** After the service has refused the stream; milliseconds. */
const RETRY_MS = 2000;

/** @param activity undefined: the connection is back, and anything may have changed meanwhile */
type Listener = (activity: Activity | undefined) => void;

/** The stream in which the service sums up what changes. It connects again until it is closed. */
export class Connection {
  /** Resolves when the first attempt to connect has succeeded, failed, or taken too long. */
  readonly started: Promise<unknown>;
  isLost = false;
  readonly #listeners = new Set<Listener>();
  readonly #onState: () => void;
  readonly #onRefused: () => void;
  #source: EventSource;
  #retry: ReturnType<typeof setTimeout> | undefined;

  /**
   * @param onState called when {@link isLost} changes
   * @param onRefused called when the service refuses the stream: the session may have ended
   */
  constructor(onState: () => void, onRefused: () => void) {
    this.#onState = onState;
    this.#onRefused = onRefused;
    this.#source = this.#connect();
    this.started = new Promise((resolve) => {
      for (const type of ['open', 'error']) this.#source.addEventListener(type, resolve);
      setTimeout(resolve, CONNECT_MS);
    });
  }

  /** @returns ends it */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    clearTimeout(this.#retry);
    this.#source.close();
  }

  #connect(): EventSource {
    const source = new EventSource(urlOf('/api/v1/activity'));
    source.onmessage = ({ data }: MessageEvent<string>) => this.#publish(JSON.parse(data) as Activity);
    source.onopen = () => {
      this.#setLost(false);
      this.#publish(undefined);
    };
    source.onerror = () => {
      this.#setLost(true);
      // The browser connects again by itself, except after a response with an error.
      if (source.readyState !== EventSource.CLOSED) return;
      this.#retry = setTimeout(() => (this.#source = this.#connect()), RETRY_MS);
      this.#onRefused();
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
