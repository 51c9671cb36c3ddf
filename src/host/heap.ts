import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';

/** Measures how full the JavaScript heap is after each full garbage collection. At other times, it also contains garbage. */
export class HeapGauge {
  readonly #limit: number;
  #used = 0;
  readonly #observer = new PerformanceObserver((list) => {
    if (list.getEntries().some(isFullCollection)) this.#used = usedBytes();
  });

  /** @param nodeOptions the value of NODE_OPTIONS */
  constructor(nodeOptions = '') {
    this.#limit = heapLimit([nodeOptions, ...process.execArgv].join(' '));
    this.#observer.observe({ entryTypes: ['gc'] });
  }

  /** Of the heap's limit, 0 to 1. */
  get share(): number {
    return Math.min(this.#used, usedBytes()) / this.#limit;
  }

  close(): void {
    this.#observer.disconnect();
  }
}

/**
 * The bytes that lasting data may take. V8's own figure includes the young generation, which stays as large as 192 MiB when a flag
 * makes the rest of the heap small.
 *
 * @param flags those of Node.js; the last one counts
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
