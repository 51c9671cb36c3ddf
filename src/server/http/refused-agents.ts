import { PoolError } from '../../base/errors.ts';
import type { Identify } from './access.ts';

/** An agent that is refused tries again within seconds. Its name is listed for this long afterwards; milliseconds. */
const FORGET_MS = 90_000;
/** The maximum number of names in the list. Anybody can send a made-up name, so only the latest names are kept. */
const MAX_NAMES = 20;

/**
 * The names under which agents have recently reported to this node without a valid token. After a restore, that is the only trace of a
 * host that joined after the backup. The names are unverified, so they are only shown: nothing is stored, and nothing waits for them.
 */
export class RefusedAgents {
  /** When each name was last refused, the oldest first. */
  readonly #refusedAt = new Map<string, number>();
  readonly #now: () => number;

  /** @param now milliseconds since any fixed time */
  constructor(now = () => performance.now()) {
    this.#now = now;
  }

  get names(): string[] {
    return [...this.#refusedAt].flatMap(([name, at]) => (this.#now() - at < FORGET_MS ? name : [])).sort();
  }

  /** Wraps `identify`, so that a host's name is recorded when its agent's report fails authentication, and forgotten when it passes. */
  watching(identify: Identify): Identify {
    return (request, requestId, operation) => {
      const name = operation === 'PUT /api/v1/hosts/{host}' ? hostIn(request.url) : undefined;
      if (name === undefined) return identify(request, requestId, operation);
      const identifyAgent = async () => {
        try {
          const scope = await identify(request, requestId, operation);
          this.#refusedAt.delete(name);
          return scope;
        } catch (error) {
          if (error instanceof PoolError && error.code === 'unauthorized') this.#add(name);
          throw error;
        }
      };
      return identifyAgent();
    };
  }

  #add(name: string): void {
    this.#refusedAt.delete(name);
    this.#refusedAt.set(name, this.#now());
    for (const oldest of [...this.#refusedAt.keys()].slice(0, -MAX_NAMES)) this.#refusedAt.delete(oldest);
  }
}

/** Returns undefined unless the path ends in a plain host name, which is safe to show and to put into a command. */
function hostIn(url = ''): string | undefined {
  return /\/hosts\/(\w[\w.-]{0,252})\/?(?:\?|$)/.exec(url)?.[1];
}
