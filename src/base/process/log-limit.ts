import type { Logger } from 'pino';
import { plural } from '../plural.ts';

const LINES_PER_SECOND = 20;

/**
 * Limits the log lines that requests cause, so that a busy service neither floods its log nor spends its time on it. A second begins with
 * its first line, and ends with the count of the lines that were left out. At the level `debug`, there is no limit.
 */
export class LogLimit {
  readonly #log: Pick<Logger, 'info'>;
  readonly #limit: number;
  /** The lines of this second that were left out, by their noun. */
  readonly #omitted = new Map<string, number>();
  #lines = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(log: Pick<Logger, 'info' | 'isLevelEnabled'>) {
    this.#log = log;
    this.#limit = log.isLevelEnabled('debug') ? Infinity : LINES_PER_SECOND;
  }

  /** Whether further lines of this second are only counted. */
  get isReached(): boolean {
    return this.#lines >= this.#limit;
  }

  /** Counts a line, and returns whether the caller may log it. @param noun the subject of the line, such as `release` */
  admits(noun: string): boolean {
    if (this.isReached) {
      this.#omitted.set(noun, (this.#omitted.get(noun) ?? 0) + 1);
      return false;
    }
    if (this.#lines++ === 0) this.#timer = setTimeout(() => this.flush(), 1000).unref();
    return true;
  }

  /** Ends the current second, and logs how many lines were left out. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#lines = 0;
    if (this.#omitted.size === 0) return;
    const counts = [...this.#omitted].map(([noun, count]) => plural(count, noun)).join(', ');
    this.#log.info(
      { omitted: Object.fromEntries(this.#omitted) },
      `Not logged, beyond ${LINES_PER_SECOND} lines a second: ${counts}. \`ippool audit\` lists every change`,
    );
    this.#omitted.clear();
  }
}
