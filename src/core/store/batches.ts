import { Histogram } from '../../base/collections/histogram.ts';

/** The histogram buckets for write times, in milliseconds: from a battery-backed disk cache to a disk that barely responds. */
const TIMES = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 1000, 2500] as const;
const SIZES = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024] as const;

/** Called when a store starts to write a batch, with the number of commits in it and a promise that settles when the write ends. */
export type OnBatch = (commits: number, written: Promise<unknown>) => void;

/** Collects metrics about a store's writes: how long each batch takes to become durable, and how many commits it contains. */
export class Batches {
  readonly times = new Histogram(TIMES);
  readonly sizes = new Histogram(SIZES);
  failed = 0;
  readonly #clock: () => number;

  /** @param clock a monotonic clock, in milliseconds */
  constructor(clock: () => number) {
    this.#clock = clock;
  }

  readonly add: OnBatch = (commits, written) => {
    const began = this.#clock();
    written.then(
      () => {
        this.times.add(this.#clock() - began);
        this.sizes.add(commits);
      },
      () => this.failed++,
    );
  };
}
