/** The maximum number of cells per row in the row layout. As in a hex dump, the addresses in a column then share their low bits. */
const IN_ROW = 32;
/** Maps the index of each cell to its place on the screen, and back. A place is y × columns + x. */
export interface MapGrid {
  readonly columns: number;
  readonly rows: number;
  readonly placeOf: Uint16Array;
  readonly indexAt: Uint16Array;
}

/** How the curve is mirrored in each of the four quarters, in address order; see {@link gridOf}. */
const TURNS = [1, 0, 0, 2] as const;

/**
 * Lays out the cells of a part of a network, in rows or along a Hilbert curve. On the curve, neighbors in the network are neighbors in
 * the picture, and a prefix is a square or half of one. Without mirroring, the curve visits the four quarters in this order:
 *
 *     0 → 1
 *         ↓
 *     3 ← 2
 *
 * @param turn how the curve is mirrored (see {@link turnIn}): 0 not at all, 1 across one diagonal, 2 across the other, 3 across both.
 *   If it is undefined, the cells are laid out in rows. A curve needs a `count` that is a power of 4.
 */
export function gridOf(count: number, turn?: number, inRow = IN_ROW): MapGrid {
  const columns = turn === undefined ? Math.min(count, inRow) : Math.sqrt(count);
  const placeOf = turn === undefined ? new Uint16Array(count).map((_, index) => index) : curveOf(columns, turn);
  const indexAt = new Uint16Array(count);
  placeOf.forEach((place, index) => (indexAt[place] = index));
  return { columns, rows: Math.ceil(count / columns), placeOf, indexAt };
}

/** Returns the places of a square grid in the order in which the Hilbert curve visits them. */
function curveOf(columns: number, begin: number): Uint16Array {
  const places = new Uint16Array(columns * columns);
  let index = 0;
  const visit = (corner: number, side: number, turn: number): void => {
    const isFlipped = turn >> 1;
    const isSwapped = (turn ^ isFlipped) & 1;
    const half = side >> 1;
    for (let quarter = 0; quarter < 4; quarter++) {
      const right = (quarter === 1 || quarter === 2 ? 1 : 0) ^ isFlipped;
      const down = (quarter >> 1) ^ isFlipped;
      const place = corner + half * (isSwapped ? right * columns + down : down * columns + right);
      if (half > 1) visit(place, half, turn ^ TURNS[quarter as 0 | 1 | 2 | 3]);
      else places[index++] = place;
    }
  };
  visit(0, columns, begin);
  return places;
}

/**
 * Returns the orientation of the curve in a part of a network, so that the part looks the same as in the map of the whole network. The
 * sizes of the network and the part are powers of 2.
 *
 * @param offset the part's distance from the start of the network, in addresses
 */
export function turnIn(whole: bigint, offset: bigint, size: bigint): number {
  let turn = 0;
  for (let quarter = whole / 4n; quarter >= size && quarter > 0n; quarter /= 4n) {
    turn ^= TURNS[Number((offset / quarter) & 3n) as 0 | 1 | 2 | 3];
  }
  return turn;
}
