import { useMemo } from 'preact/hooks';
import type { MapGrid } from './grid.ts';

interface OutlineProps {
  readonly grid: MapGrid;
  /** The side length of a cell, in pixels. */
  readonly side: number;
  readonly first: number;
  readonly last: number;
}

/**
 * Draws a border around the cells from `first` to `last`. It uses SVG, because a second canvas would have to be created and copied in full
 * for these few lines.
 */
export function Outline(props: OutlineProps) {
  const { grid, side, first, last } = props;
  const path = useMemo(() => pathOf(props), [grid, side, first, last]);
  return (
    <svg aria-hidden="true">
      <path d={path} />
    </svg>
  );
}

function pathOf({ grid: { columns, rows, placeOf, indexAt }, side, first, last }: OutlineProps): string {
  const line = Math.max(2, Math.round(side / 6));
  const isSelected = (x: number, y: number) => {
    const index = x < 0 || y < 0 || x >= columns || y >= rows ? undefined : indexAt[y * columns + x];
    return index !== undefined && index >= first && index <= last;
  };
  const bar = (left: number, top: number, width: number, height: number) =>
    `M${left} ${top}h${width}v${height}h${-width}z`;
  let path = '';
  for (const place of placeOf.subarray(first, last + 1)) {
    const x = place % columns;
    const y = Math.floor(place / columns);
    const left = x * side;
    const top = y * side;
    if (!isSelected(x - 1, y)) path += bar(left, top, line, side);
    if (!isSelected(x + 1, y)) path += bar(left + side - line, top, line, side);
    if (!isSelected(x, y - 1)) path += bar(left, top, side, line);
    if (!isSelected(x, y + 1)) path += bar(left, top + side - line, side, line);
  }
  return path;
}
