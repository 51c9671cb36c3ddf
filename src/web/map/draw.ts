import type { Grid } from './grid.ts';
import type { Part } from './part.ts';
import type { Tiles } from './tiles.ts';

/** How long a change takes to appear; milliseconds. */
const FADE_MS = 400;

export interface Picture {
  readonly part: Part;
  readonly tiles: Tiles;
  /** Of a cell, in pixels of the canvas. */
  readonly size: number;
}

/**
 * Draws all cells. Those that have changed since the picture before fade in, unless the reader prefers less motion.
 *
 * @returns ends it
 */
export function drawCells(canvas: HTMLCanvasElement, picture: Picture, before: Picture | undefined): () => void {
  const { part, tiles, size } = picture;
  const { grid, map } = part;
  const context = sized(canvas, grid, size);
  const put = (mark: string, index: number) => {
    const place = grid.placeOf[index] ?? 0;
    context.drawImage(tiles(mark), (place % grid.columns) * size, Math.floor(place / grid.columns) * size);
  };
  const old = before && before.tiles === tiles && before.part.map.prefix === map.prefix ? before.part.map.marks : '';
  const isStill = matchMedia('(prefers-reduced-motion: reduce)').matches;
  const changed: number[] = [];
  // One call draws most cells: thousands take longer than a frame.
  const ground = commonest(map.marks);
  context.fillStyle = context.createPattern(tiles(ground), 'repeat') ?? '';
  context.fillRect(0, 0, canvas.width, canvas.height);
  for (let index = 0; index < part.count; index++) {
    const [mark = '.', previous] = [map.marks[index], old[index]];
    const fades = previous !== undefined && previous !== mark && !isStill;
    const first = fades ? previous : mark;
    if (first !== ground) put(first, index);
    if (fades) changed.push(index);
  }
  if (changed.length === 0) return () => undefined;
  const began = performance.now();
  let next = 0;
  const step = () => {
    const done = Math.min(1, (performance.now() - began) / FADE_MS);
    for (const index of changed) {
      context.globalAlpha = 1;
      put(old[index] ?? '.', index);
      context.globalAlpha = done;
      put(map.marks[index] ?? '.', index);
    }
    if (done < 1) next = requestAnimationFrame(step);
  };
  step();
  return () => cancelAnimationFrame(next);
}

function commonest(marks: string): string {
  const counts = new Map<string, number>();
  for (const mark of marks) counts.set(mark, (counts.get(mark) ?? 0) + 1);
  const [most] = [...counts].sort(([, a], [, b]) => b - a);
  return most?.[0] ?? '.';
}

/** Draws a border around the cells from `first` to `last`. */
export function drawSelection(canvas: HTMLCanvasElement, grid: Grid, size: number, first: number, last: number) {
  const context = sized(canvas, grid, size);
  const { columns, rows, placeOf, indexAt } = grid;
  const line = Math.max(2, Math.round(size / 6));
  const isSelected = (x: number, y: number) => {
    const index = x < 0 || y < 0 || x >= columns || y >= rows ? undefined : indexAt[y * columns + x];
    return index !== undefined && index >= first && index <= last;
  };
  context.fillStyle = getComputedStyle(canvas).color;
  for (let index = first; index <= last; index++) {
    const place = placeOf[index] ?? 0;
    const [x, y] = [place % columns, Math.floor(place / columns)];
    const [left, top] = [x * size, y * size];
    if (!isSelected(x - 1, y)) context.fillRect(left, top, line, size);
    if (!isSelected(x + 1, y)) context.fillRect(left + size - line, top, line, size);
    if (!isSelected(x, y - 1)) context.fillRect(left, top, size, line);
    if (!isSelected(x, y + 1)) context.fillRect(left, top + size - line, size, line);
  }
}

function sized(canvas: HTMLCanvasElement, { columns, rows }: Grid, size: number): CanvasRenderingContext2D {
  const [width, height] = [columns * size, rows * size];
  const context = canvas.getContext('2d');
  if (!context) throw new Error('This browser draws no maps');
  if (canvas.width === width && canvas.height === height) context.clearRect(0, 0, width, height);
  else Object.assign(canvas, { width, height });
  context.globalAlpha = 1;
  return context;
}
