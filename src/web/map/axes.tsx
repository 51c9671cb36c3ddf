import type { ComponentChildren } from 'preact';
import type { MapPart } from './part.ts';

/** The width of the row labels, which show the first address of each row, in pixels. */
export const ROW_LABEL_WIDTH = 56;
/** The height of a row label, and the widths of a normal and a wide column label, in pixels. */
const [LINE, COLUMN, WIDE_COLUMN] = [14, 28, 48] as const;

interface AxesProps {
  readonly part: MapPart;
  /** The side length of a cell, in pixels. */
  readonly side: number;
  readonly children: ComponentChildren;
}

/**
 * Draws the labels around a map. In the row layout, each row shows its first address and each column its offset. In the curve layout, each
 * quarter shows its CIDR.
 */
export function Axes({ part, side, children }: AxesProps) {
  const { columns, rows } = part.grid;
  // Both layouts render the map at the same position among the children, so that it keeps the focus when zooming changes the layout.
  return (
    <div
      class={part.isCurve ? 'map-curve' : 'map-rows'}
      style={part.isCurve ? { width: `${columns * side}px` } : { gridTemplateColumns: `${ROW_LABEL_WIDTH}px auto` }}
    >
      {part.isCurve ? <Quarters part={part} row={0} /> : <RowsAndColumns part={part} side={side} />}
      {children}
      {part.isCurve && <Quarters part={part} row={rows - 1} />}
    </div>
  );
}

/** Labels the two quarters at the ends of a row with their CIDRs. */
function Quarters({ part, row }: { readonly part: MapPart; readonly row: number }) {
  const { columns, indexAt } = part.grid;
  return (
    <div class="map-axis quarters address">
      {[0, columns - 1].map((column) => (
        <span key={column}>{part.quarterOf(indexAt[row * columns + column] ?? 0)}</span>
      ))}
    </div>
  );
}

function RowsAndColumns({ part, side }: Omit<AxesProps, 'children'>) {
  const { columns, rows } = part.grid;
  const [down, across] = [stepFor(LINE / side), stepFor((part.isExact ? COLUMN : WIDE_COLUMN) / side)];
  return (
    <>
      <div class="map-axis across address">
        {every(across, columns).map((column) => (
          <span key={column} style={{ width: `${across * side}px` }}>
            {part.columnLabel(column)}
          </span>
        ))}
      </div>
      <div class="map-axis down address">
        {every(down, rows).map((row) => (
          <span key={row} style={{ height: `${down * side}px`, lineHeight: `${side}px` }}>
            {part.rowLabel(row)}
          </span>
        ))}
      </div>
    </>
  );
}

/** Rounds a number of cells up to a power of 2. */
const stepFor = (cells: number) => 2 ** Math.max(0, Math.ceil(Math.log2(cells)));
const every = (step: number, count: number) => Array.from({ length: Math.ceil(count / step) }, (_, at) => at * step);
