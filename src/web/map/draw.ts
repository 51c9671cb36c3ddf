import type { MapGrid } from './grid.ts';
import type { MapPart } from './part.ts';
import type { Tiles } from './tiles.ts';

/** How long a changed cell takes to fade in, in milliseconds. */
const FADE_MS = 400;

export interface Picture {
  readonly part: MapPart;
  readonly tiles: Tiles;
  /** The side length of a cell, in canvas pixels. */
  readonly size: number;
}

/**
 * Draws all cells. Cells that differ from the previous picture fade in, unless the user prefers reduced motion.
 *
 * @returns a function that cancels the animation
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
  // Fill the canvas with the most common tile in one call, because thousands of calls would take longer than a frame.
  const ground = commonest(map.marks);
  context.fillStyle = context.createPattern(tiles(ground), 'repeat') ?? '';
  context.fillRect(0, 0, canvas.width, canvas.height);
  for (let index = 0; index < map.marks.length; index++) {
    const mark = map.marks.charAt(index);
    const previous = index < old.length ? old.charAt(index) : mark;
    const fades = previous !== mark && !isStill;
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
  const counts = [...new Set(marks)].map((mark) => [mark, marks.split(mark).length] as const);
  const [most] = counts.sort(([, a], [, b]) => b - a);
  return most?.[0] ?? '.';
}

function sized(canvas: HTMLCanvasElement, { columns, rows }: MapGrid, size: number): CanvasRenderingContext2D {
  const [width, height] = [columns * size, rows * size];
  const context = canvas.getContext('2d');
  if (!context) throw new Error('This browser draws no maps');
  if (canvas.width === width && canvas.height === height) context.clearRect(0, 0, width, height);
  else Object.assign(canvas, { width, height });
  context.globalAlpha = 1;
  return context;
}
