import type { Options } from './options.ts';
import type { Table } from './table.ts';

/** Reports the progress. */
export type Progress = (text: string) => void;

/** One part of the benchmark. What it measures is JSON; tables are made of that alone, also later. */
export interface Suite<Result = unknown> {
  /** Ends everything that it started, even after a failure. */
  measure(options: Options, progress: Progress): Promise<Result>;
  tables(result: Result): readonly Table[];
}
