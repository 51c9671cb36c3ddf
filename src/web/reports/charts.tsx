import { amount, percent } from '../parts.tsx';

interface Point {
  readonly title: string;
  readonly value: number;
}

interface ColumnsProps {
  readonly points: readonly Point[];
  /** The labels below the columns, evenly spread from the first column to the last. */
  readonly ticks: readonly string[];
  /** A description of the chart for screen readers. */
  readonly label: string;
}

/** A column chart over time with both axes. The newest column is on the right. */
export function ColumnChart({ points, ticks, label }: ColumnsProps) {
  const top = roundUp(Math.max(1, ...points.map(({ value }) => value)));
  return (
    <div class="column-chart">
      <div class="axis upright">
        <span>{amount(top)}</span>
        <span>0</span>
      </div>
      <div class="columns" role="img" aria-label={label}>
        {points.map(({ title, value }) => (
          <span key={title} title={`${title}: ${amount(value)}`}>
            <i style={{ height: `${(value / top) * 100}%` }} class={value > 0 ? '' : 'none'} />
          </span>
        ))}
      </div>
      <div class="axis">
        {ticks.map((tick) => (
          <span>{tick}</span>
        ))}
      </div>
    </div>
  );
}

/** Rounds up to one significant digit. */
function roundUp(value: number): number {
  const unit = 10 ** Math.floor(Math.log10(value));
  return Math.ceil(value / unit) * unit;
}

export interface Slice {
  readonly name: string;
  readonly value: number;
  /** Called on a click. If it is absent, a click does nothing. */
  readonly onClick?: () => void;
}

/** The radius at which the circumference is 100, so that a length is a percentage. */
const RADIUS = 100 / (2 * Math.PI);
/** The gap between two slices, in percent of the circumference. */
const GAP = 0.8;
const COLORS = 6;

function dashOf(share: number): string {
  const length = Math.max(0.2, share);
  return `${length} ${100 - length}`;
}

/** A donut chart with a legend beside it. */
export function Donut({ slices, label }: { readonly slices: readonly Slice[]; readonly label: string }) {
  const total = slices.reduce((sum, { value }) => sum + value, 0);
  let end = 0;
  const parts = slices.map((slice, index) => {
    const share = total === 0 ? 0 : (slice.value / total) * 100;
    end += share;
    return { ...slice, share, from: end - share, look: `part-${Math.min(index + 1, COLORS)}` };
  });

  return (
    <div class="donut">
      <svg viewBox="0 0 42 42" role="img" aria-label={label}>
        <circle class="rest" cx="21" cy="21" r={RADIUS} />
        {parts.map(({ name, share, from, look }) => (
          <circle
            key={name}
            class={look}
            cx="21"
            cy="21"
            r={RADIUS}
            stroke-dasharray={dashOf(parts.length > 1 ? share - GAP : share)}
            stroke-dashoffset={25 - from}
          >
            <title>{`${name}: ${percent(share)}`}</title>
          </circle>
        ))}
        <text x="21" y="21.6">
          {amount(total)}
        </text>
        <text x="21" y="25.6" class="unit">
          addresses
        </text>
      </svg>
      <ul>
        {parts.map(({ name, share, look, onClick }) => (
          <li key={name}>
            <i class={look} />
            {onClick ? (
              <button type="button" class="plain" onClick={onClick}>
                {name}
              </button>
            ) : (
              <span>{name}</span>
            )}
            <b>{percent(share)}</b>
          </li>
        ))}
      </ul>
    </div>
  );
}
