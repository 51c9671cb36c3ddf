/** One measured value of a metric. */
export interface Sample {
  readonly labels?: Readonly<Record<string, string | number>>;
  readonly value: number;
  /** Overrides the metric's name for the parts of a histogram, such as `NAME_bucket`. */
  readonly metricName?: string;
}

export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** Called by each scrape. */
  readonly read: () => readonly Sample[] | Promise<readonly Sample[]>;
}
