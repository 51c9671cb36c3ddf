import UPlot from 'uplot';

/** The data of a usage chart: past values, followed by the forecast. */
export interface Series {
  /** Seconds since 1970, ascending. */
  readonly times: readonly number[];
  /** Allocated addresses; null in the future. */
  readonly used: readonly (number | null)[];
  /** The forecast and the interval around it; null in the past. */
  readonly expected: readonly (number | null)[];
  readonly low: readonly (number | null)[];
  readonly high: readonly (number | null)[];
  readonly capacity: number;
}

export type Colors = Readonly<Record<'accent' | 'band' | 'quiet' | 'line' | 'bad', string>>;

const SHORT = { notation: 'compact', maximumFractionDigits: 1 } as const;
/** A day, in seconds. If it came from time-units.ts, the bundler would make that module one more file for the first page to load. */
const DAY = 86_400;
/** The intervals between ticks that an axis may use. They are whole numbers for counts, and whole days for daily values. */
const COUNT_STEPS: readonly number[] = Array.from({ length: 20 }, (_, power) =>
  [1, 2, 5].map((digit) => digit * 10 ** power),
).flat();
const DAY_STEPS: readonly number[] = [1, 2, 3, 5, 7, 14, 30, 60, 90, 180, 365].map((days) => days * DAY);

/**
 * Draws the usage of a network over time. This module is loaded when the first chart is shown.
 *
 * @param onPoint called with the index of the time under the pointer, or with undefined if there is none
 */
export function drawChart(
  parent: HTMLElement,
  { times, used, expected, low, high, capacity }: Series,
  colors: Colors,
  onPoint: (index: number | undefined) => void,
): UPlot {
  const most = Math.max(0, ...[...used, ...high].map((value) => value ?? 0));
  // In a nearly empty network, scaling the axis to the capacity would flatten the other lines.
  const top = capacity <= 4 * most ? 1.1 * capacity : most;
  const line = { points: { show: false } };
  return new UPlot(
    {
      ...frameOf(parent, colors, { times, top }, onPoint),
      series: [
        {},
        { ...line, stroke: colors.accent, width: 2 },
        { ...line, stroke: colors.accent, width: 2, dash: [4, 4] },
        { ...line, stroke: 'transparent' },
        { ...line, stroke: 'transparent' },
        { ...line, stroke: colors.bad, width: 1, dash: [2, 3] },
      ],
      bands: [{ series: [4, 3], fill: colors.band }],
    },
    [[...times], ...[used, expected, low, high, times.map(() => capacity)].map((values) => [...values])],
    parent,
  );
}

/** One line of a chart. */
interface Line {
  readonly values: readonly number[];
  readonly color: string;
  readonly dash: readonly number[];
}

/** Draws several lines of daily values. @param times seconds since 1970, ascending */
export function drawLines(
  parent: HTMLElement,
  times: readonly number[],
  lines: readonly Line[],
  colors: Pick<Colors, 'quiet' | 'line'>,
  onPoint: (index: number | undefined) => void,
): UPlot {
  const top = Math.max(0, ...lines.flatMap(({ values }) => values));
  const series = lines.map(({ color, dash }) => ({
    stroke: color,
    width: 2,
    dash: [...dash],
    points: { show: times.length === 1 },
  }));
  return new UPlot(
    { ...frameOf(parent, colors, { times, timeSteps: DAY_STEPS, top }, onPoint), series: [{}, ...series] },
    [[...times], ...lines.map(({ values }) => [...values])],
    parent,
  );
}

/** What the axes must cover. */
interface Extent {
  readonly times: readonly number[];
  /** The allowed distances between time ticks, in seconds. By default, any distance is allowed, down to minutes. */
  readonly timeSteps?: readonly number[];
  readonly top: number;
}

function frameOf(
  parent: HTMLElement,
  colors: Pick<Colors, 'quiet' | 'line'>,
  { times, timeSteps, top }: Extent,
  onPoint: (index: number | undefined) => void,
): Omit<UPlot.Options, 'series'> {
  const only = times.length === 1 ? times[0] : undefined;
  const axis = { stroke: colors.quiet, grid: { stroke: colors.line, width: 1 }, ticks: { show: false } };
  const formatTick = (time: number, step: number) =>
    new Date(time * 1000).toLocaleString(
      [],
      step < DAY ? { weekday: 'short', hour: 'numeric', minute: '2-digit' } : { day: 'numeric', month: 'short' },
    );

  return {
    width: parent.clientWidth,
    height: parseInt(getComputedStyle(parent).minHeight),
    legend: { show: false },
    cursor: { y: false, drag: { setScale: false } },
    scales: {
      // The library would spread a single point over 1,000 days.
      x: only === undefined ? {} : { range: [only - DAY, only + DAY] },
      y: { range: [0, Math.max(1, top * 1.05)] },
    },
    axes: [
      {
        ...axis,
        size: 28,
        space: 85,
        ...(timeSteps && { incrs: [...timeSteps] }),
        values: (_chart, ticks, _axis, _space, step) => ticks.map((time) => formatTick(time, step)),
      },
      {
        ...axis,
        size: 48,
        incrs: [...COUNT_STEPS],
        values: (_, values) => values.map((value) => value.toLocaleString('en', SHORT)),
      },
    ],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
  };
}
