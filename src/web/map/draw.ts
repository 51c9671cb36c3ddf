import type { MapPart } from './part.ts';
import type { Tiles } from './tiles.ts';

/** Draws all cells. */
export function drawCells(canvas: HTMLCanvasElement, { grid, map: { marks } }: MapPart, tiles: Tiles): void {
  const ground = commonest(marks);
  const size = tiles(ground).width;
  canvas.width = grid.columns * size;
  canvas.height = grid.rows * size;
  const context = canvas.getContext('2d');
  if (!context) throw new Error('This browser draws no maps');
  // Fill the canvas with the most common tile in one call, because thousands of calls would take longer than a frame.
  context.fillStyle = context.createPattern(tiles(ground), 'repeat') ?? '';
  context.fillRect(0, 0, canvas.width, canvas.height);
  grid.placeOf.forEach((place, index) => {
    const mark = marks.charAt(index);
    if (mark !== ground) {
      context.drawImage(tiles(mark), (place % grid.columns) * size, Math.floor(place / grid.columns) * size);
    }
  });
}

function commonest(marks: string): string {
  const counts = [...new Set(marks)].map((mark) => [mark, marks.split(mark).length] as const);
  const [most] = counts.sort(([, a], [, b]) => b - a);
  return most?.[0] ?? '.';
}
