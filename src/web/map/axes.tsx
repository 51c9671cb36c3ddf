import type { ComponentChildren } from 'preact';
import type { MapPart } from './part.ts';

/** The width of the row labels, which show the first address of each row, in pixels. */
export const ROW_LABEL_WIDTH = 100;
/** The side length of the smallest cell that has room for three digits, in pixels. */
const NUMBERED = 17;

interface AxesProps {
  readonly part: MapPart;
  /** The side length of a cell, in pixels. */
  readonly side: number;
  readonly children: ComponentChildren;
}

/**
 * Draws the labels around a map. In the row layout, each row shows its first address. In the curve layout, each
 * quarter shows its CIDR.
 */
export function Axes({ part, side, children }: AxesProps) {
  const { columns, rows } = part.grid;
  // Both layouts render the map at the same position among the children, so that it keeps the focus when zooming changes the layout.
  return (
    <div class={part.isCurve ? 'map-curve' : 'map-rows'} style={part.isCurve ? { width: `${columns * side}px` } : {}}>
      {part.isCurve ? <Quarters part={part} row={0} /> : part.hasRowLabels && <Rows part={part} side={side} />}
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

function Rows({ part, side }: Omit<AxesProps, 'children'>) {
  return (
    <div class="map-axis down address" style={{ width: `${ROW_LABEL_WIDTH}px`, lineHeight: `${side}px` }}>
      {Array.from({ length: part.grid.rows }, (_, row) => (
        <span key={row}>{part.rowLabel(row)}</span>
      ))}
    </div>
  );
}

/** Writes the end of its address into each cell of the row layout, unless the cell has a letter or is hatched. */
export function CellNumbers({ part, side }: Omit<AxesProps, 'children'>) {
  if (part.isCurve || side < NUMBERED) return null;
  return (
    <div class="map-numbers" aria-hidden="true" style={{ grid: `auto-flow ${side}px / repeat(auto-fill, ${side}px)` }}>
      {Array.from(part.map.marks, (mark, index) => (
        <span key={index} data-mark={mark}>
          {/[.9cw]/.test(mark) && part.cellLabel(index)}
        </span>
      ))}
    </div>
  );
}
