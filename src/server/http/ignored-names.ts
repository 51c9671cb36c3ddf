import type { IncomingMessage } from 'node:http';
import type { Context } from 'koa';
import { type Handling, type Ignored, MAX_IGNORED_NAMES } from '../../api/unknown-names/names.ts';
import type { HttpLog } from './error-handler.ts';
import { describeIgnored, ignoredOf, printableFieldName } from './ignored-warnings.ts';
import { warningOf } from './warning.ts';

/** Maximum number of distinct names that are counted separately. Further names share one counter. */
const MAX_NAMES = 1000;

/**
 * Tracks the names in requests that were ignored instead of refused (see api/unknown-names/names.ts). They are reported to the client in a `Warning`
 * header and in the body, and to the operator in the log, and are counted for /api/v1/health.
 */
export class IgnoredNames {
  readonly #log: HttpLog;
  readonly #counts = new Map<string, number>();

  constructor(log: HttpLog) {
    this.#log = log;
  }

  get isEmpty(): boolean {
    return this.#counts.size === 0;
  }

  /** How many requests contained each ignored name, by endpoint and name. */
  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#counts);
  }

  /**
   * Counts the names of one request, and returns its `Warning` headers. The log gets the first, tenth,
   * hundredth … request with a name, so that a busy client does not fill it.
   *
   * @param endpoint such as `POST /api/v1/allocations`
   */
  add(endpoint: string, ignored: readonly Ignored[]): string[] {
    for (const { path } of ignored.slice(0, MAX_IGNORED_NAMES)) {
      const name = printableFieldName(path);
      const key = `${endpoint} ${name.replaceAll(/\[\d+\]/g, '[]')}`;
      const counted = this.#counts.has(key) || this.#counts.size < MAX_NAMES ? key : 'others';
      const count = (this.#counts.get(counted) ?? 0) + 1;
      this.#counts.set(counted, count);
      if (Number.isInteger(Math.log10(count))) {
        this.#log.warn({ endpoint, name, count }, 'unknown name in a request ignored');
      }
    }
    return describeIgnored(ignored).map((text) => warningOf(text.replaceAll('"', "'")));
  }

  /** Like {@link add}, for a route of Koa: sets the headers, and keeps the names for the body. */
  report(ctx: Context, endpoint: string, ignored: readonly Ignored[]): void {
    ctx.append('Warning', this.add(endpoint, ignored));
    ctx.state.ignored = [...(ignoredOf(ctx) ?? []), ...ignored];
  }
}

/** Returns the handling of unknown names that the `Prefer` header requests (RFC 7240, section 4.4). */
export function handlingOf({ headers }: IncomingMessage): Handling {
  return /\bhandling\s*=\s*"?strict\b/i.test(String(headers.prefer ?? '')) ? 'strict' : 'lenient';
}
