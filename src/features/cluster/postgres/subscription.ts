import type { SessionLane } from './connection.ts';

/** How long notifications stay off after a pause begins. A node that stops writing may learn of other nodes' records this much later. */
export const PAUSE_MS = 50;

export interface SubscriptionOptions {
  /** The lane to send LISTEN and UNLISTEN on. Each of its new connections starts out listening. */
  readonly lane: SessionLane;
  /** The notification channel, quoted as an SQL identifier. */
  readonly channel: string;
  readonly isAppending: () => boolean;
  /** Called when a pause has ended, to read what was written during it. */
  readonly resumed: () => void;
}

/**
 * Turns notifications off while this node and other nodes keep writing. They are not needed then, because each append also reads the other
 * nodes' records, and every notification would wake both a server process and this node.
 */
export class NotificationSubscription {
  readonly #options: SubscriptionOptions;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SubscriptionOptions) {
    this.#options = options;
  }

  get isPaused(): boolean {
    return this.#timer !== undefined;
  }

  /** Begins a pause, or extends it. */
  pause(): void {
    if (!this.isPaused) this.#send('UNLISTEN');
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => (this.#options.isAppending() ? this.pause() : this.#resume()), PAUSE_MS).unref();
  }

  #resume(): void {
    this.#timer = undefined;
    this.#send('LISTEN');
    this.#options.resumed();
  }

  #send(command: 'LISTEN' | 'UNLISTEN'): void {
    const { lane, channel } = this.#options;
    lane.query(`${command} ${channel}`).catch(() => undefined); // the next connection listens again
  }
}
