import UPlot from 'uplot';

/** What a chart shows, from the past into the future. */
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

/**
 * Draws the use of a network over time. This module is loaded when a reader sees the first chart.
 *
 * @param onPoint called with the index of the time that one points at; undefined: none
 */
export function drawChart(
  parent: HTMLElement,
  { times, used, expected, low, high, capacity }: Series,
  colors: Colors,
  onPoint: (index: number | undefined) => void,
): UPlot {
  const most = Math.max(0, ...[...used, ...high].map((value) => value ?? 0));
  // The capacity of a network that is nearly empty would press everything else to the bottom.
  const top = capacity <= 4 * most ? 1.1 * capacity : most;
  const line = { points: { show: false } };
  return new UPlot(
    {
      ...frameOf(parent, colors, top, onPoint),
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

/** Draws several lines. @param times seconds since 1970, ascending */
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
    { ...frameOf(parent, colors, top, onPoint), series: [{}, ...series] },
    [[...times], ...lines.map(({ values }) => [...values])],
    parent,
  );
}

function frameOf(
  parent: HTMLElement,
  colors: Pick<Colors, 'quiet' | 'line'>,
  top: number,
  onPoint: (index: number | undefined) => void,
): Omit<UPlot.Options, 'series'> {
  const axis = { stroke: colors.quiet, grid: { stroke: colors.line, width: 1 }, ticks: { show: false } };
  const formatTick = (time: number, step: number) =>
    new Date(time * 1000).toLocaleString(
      [],
      step < 86_400 ? { weekday: 'short', hour: 'numeric', minute: '2-digit' } : { day: 'numeric', month: 'short' },
    );
  return {
    width: parent.clientWidth,
    height: parseInt(getComputedStyle(parent).minHeight),
    legend: { show: false },
    cursor: { y: false, drag: { setScale: false } },
    scales: { y: { range: [0, Math.max(1, top * 1.05)] } },
    axes: [
      {
        ...axis,
        size: 28,
        space: 85,
        values: (_chart, times, _axis, _space, step) => times.map((time) => formatTick(time, step)),
      },
      { ...axis, size: 48, values: (_, values) => values.map((value) => value.toLocaleString('en', SHORT)) },
    ],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx ?? undefined)] },
  };
}
