/** A life has this many periods, with a reading after each. */
export const PERIODS = 10;
/** By the end of this period, the code is compiled, the caches are full, and every address has been used. */
export const WARM = 3;
const LIMIT = 1.1;

/**
 * A `count` does not depend on the machine, so even a quick run checks it. A `cost` is checked at full size. The others are only `shown`:
 * they vary with the machine's load by more than the limit, and dnsmasq 2.90 has a leak of its own.
 */
const MEASURES = {
  heap: { title: 'heap after a collection, MiB', digits: 1, kind: 'cost' },
  resident: { title: 'resident memory, MiB', digits: 0, kind: 'shown' },
  dnsmasq: { title: 'resident memory of dnsmasq, MiB', digits: 1, kind: 'shown' },
  openFiles: { title: 'open files', digits: 0, kind: 'count' },
  processes: { title: 'processes', digits: 0, kind: 'count' },
  series: { title: 'metric series', digits: 0, kind: 'count' },
  files: { title: 'files on disk', digits: 0, kind: 'count' },
  disk: { title: 'their size, KiB', digits: 0, kind: 'cost' },
  cpu: { title: 'CPU for each VM, µs', digits: 0, kind: 'shown' },
  relativeCpu: { title: "the same ÷ its client's CPU", digits: 2, kind: 'cost' },
  pairedCpu: { title: 'the same, beside a young host', digits: 0, kind: 'cost' },
} as const;

type Measure = keyof typeof MEASURES;

export type Reading = Partial<Record<Measure, number | undefined>>;

export interface Life {
  readonly title: string;
  readonly readings: readonly Reading[];
  /** For the measures that reach their limit later than the others: the period in which they do, counted from 1. */
  readonly fullAfter?: Reading;
  /** Levels that were measured on another process, instead of earlier in this life. */
  readonly levels?: Reading;
  readonly notes?: readonly string[];
}

export interface Trend {
  readonly title: string;
  readonly digits: number;
  readonly level: number;
  readonly end: number;
  readonly verdict: 'ok' | 'GROWS' | 'not checked';
}

/** Compares the last reading of each measure with its level. */
export function trendsOf({ readings, fullAfter, levels }: Life, size: 'quick' | 'full'): Trend[] {
  return (Object.keys(MEASURES) as Measure[]).flatMap((measure): Trend[] => {
    const { title, digits, kind } = MEASURES[measure];
    const level = levels?.[measure] ?? readings[(fullAfter?.[measure] ?? WARM) - 1]?.[measure];
    const end = readings.at(-1)?.[measure];
    if (level === undefined || end === undefined) return [];
    const isChecked = kind === 'count' || (kind === 'cost' && size === 'full');
    const verdict = end <= LIMIT * level ? 'ok' : 'GROWS';
    return [{ title, digits, level, end, verdict: isChecked ? verdict : 'not checked' }];
  });
}
