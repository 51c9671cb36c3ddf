import { type Event, Unreachable } from '../client/client.ts';
import { useEffect, useState } from 'preact/hooks';

/** At most so often a page loads again, however many changes there are; milliseconds. */
const RELOAD_MS = 500;
/** And it spends at most one part in so many of its time on that: a long list takes longer. */
const PAUSES = 5;
/** While the changes go on, each pause is longer than the one before, up to this: many open pages must not slow the service. */
const LONGEST_MS = 8000;
/** A proxy that buffers the stream must not keep the pages empty. */
const CONNECT_MS = 2000;

type Listener = (event: Event) => void;

/** The event stream of the service. The browser connects again by itself, and continues behind the last event. */
export class Live {
  /** Resolves when the first attempt to connect has succeeded, failed, or taken too long. */
  readonly started: Promise<unknown>;
  readonly #listeners = new Set<Listener>();
  readonly #source: EventSource;

  /**
   * @param onState whether the connection stands
   * @param onEnd called when the service refuses to continue, because the session has ended, or because it has just started
   */
  constructor(onState: (isOpen: boolean) => void, onEnd: () => void) {
    this.#source = new EventSource('/api/v1/events');
    this.started = new Promise((resolve) => {
      for (const type of ['open', 'error']) this.#source.addEventListener(type, resolve);
      setTimeout(resolve, CONNECT_MS);
    });
    this.#source.onopen = () => onState(true);
    this.#source.onerror = () => {
      onState(false);
      if (this.#source.readyState === EventSource.CLOSED) onEnd();
    };
    this.#source.onmessage = ({ data }: MessageEvent<string>) => {
      const event = JSON.parse(data) as Event;
      for (const listener of this.#listeners) listener(event);
    };
  }

  /** @returns ends it */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  close(): void {
    this.#source.close();
  }
}

export interface Loaded<T> {
  readonly value?: T;
  readonly error?: unknown;
}

/**
 * What the service says now: loaded at first, whenever a key changes, and soon after an event that concerns it.
 *
 * @param concerns undefined: every event does
 */
export function useLoaded<T>(
  live: Live | undefined,
  load: () => Promise<T>,
  keys: readonly unknown[],
  concerns: (event: Event) => boolean = () => true,
): Loaded<T> {
  const [state, setState] = useState<Loaded<T>>({});
  useEffect(() => {
    let isCurrent = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let pause = RELOAD_MS;
    let ended = 0;
    /** One request at a time: otherwise, a slow response could replace a newer one. */
    let isLoading = false;
    let isStale = false;
    const schedule = () => {
      const isCalm = performance.now() - ended > pause;
      pause = isCalm ? RELOAD_MS : Math.max(pause, Math.min(2 * pause, LONGEST_MS));
      timer = setTimeout(run, pause);
    };
    const run = () => {
      [timer, isLoading, isStale] = [undefined, true, false];
      const began = performance.now();
      const show = (next: Loaded<T>) => {
        if (!isCurrent) return;
        [isLoading, ended] = [false, performance.now()];
        pause = Math.max(Math.min(pause, LONGEST_MS), PAUSES * (ended - began));
        setState(({ value }) => ({ ...(value !== undefined && { value }), ...next }));
        if (isStale || next.error instanceof Unreachable) schedule();
      };
      load().then(
        (value) => show({ value }),
        (error: unknown) => show({ error }),
      );
    };
    // What changes between a response and the start of the stream would never be shown.
    let end: (() => void) | undefined;
    const start = () => {
      if (!isCurrent) return;
      run();
      end = live?.listen((event) => {
        if (timer !== undefined || !concerns(event)) return;
        if (isLoading) isStale = true;
        else schedule();
      });
    };
    if (live) void live.started.then(start);
    else start();
    return () => {
      isCurrent = false;
      clearTimeout(timer);
      end?.();
    };
  }, [live, ...keys]);
  return state;
}
