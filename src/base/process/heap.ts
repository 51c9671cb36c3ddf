import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';

/** Measures how full the JavaScript heap is after each full garbage collection. At other times, it also contains garbage. */
export class HeapGauge {
  /** In bytes; see {@link heapLimit}. */
  readonly limit: number;
  #used = 0;
  readonly #observer = new PerformanceObserver((list) => {
    if (list.getEntries().some(isFullCollection)) this.#used = usedBytes();
  });

  /** @param nodeOptions the value of NODE_OPTIONS */
  constructor(nodeOptions = '') {
    this.limit = heapLimit([nodeOptions, ...process.execArgv].join(' '));
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  /** The fraction of the heap's limit that is in use, from 0 to 1. */
  get share(): number {
    return Math.min(this.#used, usedBytes()) / this.limit;
  }

  close(): void {
    this.#observer.disconnect();
  }
}

/**
 * Returns the number of bytes available for long-lived data. V8's own limit includes the young generation, which can stay at 192 MiB
 * even if a flag makes the rest of the heap small.
 *
 * @param flags the flags of Node.js; the last `--max-old-space-size` wins
 */
export function heapLimit(flags: string): number {
  const mebibytes = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? 0);
  const { heap_size_limit: whole } = getHeapStatistics();
  return mebibytes > 0 ? Math.min(whole, mebibytes * 2 ** 20) : whole;
}

function isFullCollection(entry: object): boolean {
  return (entry as { detail?: { kind?: number } }).detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}

function usedBytes(): number {
  return getHeapStatistics().used_heap_size;
}
