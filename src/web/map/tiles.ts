import { colorsOf } from '../colors.ts';

/** Returns the image for a mark of a map. Marks differ by pattern, size, or letter as well as by color. */
export type Tiles = (mark: string) => HTMLCanvasElement;

const COLORS = ['free', 'soon', 'accent', 'cooling', 'reserved', 'text', 'on-accent'] as const;
const VALUES = ['value-1', 'value-2', 'value-3', 'value-4', 'value-5', 'value-6', 'value-7', 'value-8'] as const;
type Colors = Readonly<Record<(typeof COLORS)[number] | `value-${number}`, string>>;

/**
 * Returns tiles that are each drawn once and cached, so that drawing thousands of cells only copies them.
 *
 * @param size the side length of a cell, in canvas pixels
 * @param scale the number of canvas pixels per CSS pixel
 */
export function tilesFor(element: HTMLElement, size: number, scale: number): Tiles {
  const colors = colorsOf(element, [...COLORS, ...VALUES]);
  const drawn = new Map<string, HTMLCanvasElement>();
  return (mark) => {
    const known = drawn.get(mark);
    if (known) return known;
    const tile = document.createElement('canvas');
    tile.width = tile.height = size;
    const context = tile.getContext('2d');
    if (context) draw(context, mark, size - Math.max(1, Math.round(scale)), colors);
    drawn.set(mark, tile);
    return tile;
  };
}

/** @param side the side length of the cell, without the gap to the next cell */
function draw(context: CanvasRenderingContext2D, mark: string, side: number, colors: Colors): void {
  const square = (color: string, length = side) => {
    context.fillStyle = color;
    const inset = Math.floor((side - length) / 2);
    context.fillRect(inset, inset, length, length);
  };
  square(colors.free);
  if (mark >= '1' && mark <= '9') {
    // The area of the square is proportional to the cell's utilization.
    square(colors.accent, Math.max(2, Math.round(side * Math.sqrt(Number(mark) / 9))));
  } else if (mark === 'w') {
    square(colors.soon);
    square(colors.free, side - 2 * Math.ceil(side / 10));
  } else if (mark === 'c') {
    context.strokeStyle = colors.cooling;
    context.lineWidth = Math.max(1, side / 9);
    context.beginPath();
    context.arc(side / 2, side / 2, side / 2.2, 0, 2 * Math.PI);
    context.stroke();
  } else if (mark === 'x') {
    context.strokeStyle = colors.reserved;
    context.lineWidth = Math.max(1, side / 9);
    context.beginPath();
    context.rect(0, 0, side, side);
    context.clip();
    for (let at = 0; at < 2 * side; at += side / 2.5) {
      context.moveTo(at, 0);
      context.lineTo(at - side, side);
    }
    context.stroke();
  } else if (mark !== '.') {
    const color = colors[`value-${mark.charCodeAt(0) - 64}`];
    square(color ?? colors.reserved);
    context.fillStyle = color === undefined ? colors['on-accent'] : colors.text;
    context.font = `600 ${Math.round(side * 0.8)}px system-ui, sans-serif`;
    context.textAlign = 'center';
    context.textBaseline = 'middle';
    context.fillText(mark, side / 2, side * 0.54);
  }
}
