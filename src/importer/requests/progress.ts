/** The progress of a long operation. */
export interface Progress {
  advance(count: number, what?: string): void;
  stop(): void;
}
