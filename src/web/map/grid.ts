/** Cells in a row of a map that is no curve: the last digits of a column are the same in every row, as in a hex dump. */
const IN_ROW = 32;
/** Where the cells of a map are. A place is y × columns + x. */
export interface Grid {
  readonly columns: number;
  readonly rows: number;
  readonly placeOf: Uint16Array;
  readonly indexAt: Uint16Array;
}

/** The turn of the curve in each quarter, in their order; see {@link gridOf}. */
const TURNS = [1, 0, 0, 2] as const;

/**
 * Lays out the cells of a part of a network. Many cells follow a Hilbert curve, on which neighbors in the network are neighbors in
 * the picture, and a prefix is a square.
 *
 *     0 → 1        a turn is two bits: 1 mirrors at one diagonal, 2 at the other, 3 at both
 *         ↓
 *     3 ← 2
 *
 * @param turn of the curve in this part, see {@link turnIn}; undefined: the cells are few, or no power of 4, and in rows
 */
export function gridOf(count: number, turn?: number): Grid {
  const columns = turn === undefined ? Math.min(count, IN_ROW) : Math.sqrt(count);
  const placeOf = turn === undefined ? new Uint16Array(count).map((_, index) => index) : curveOf(columns, turn);
  const indexAt = new Uint16Array(count);
  placeOf.forEach((place, index) => (indexAt[place] = index));
  return { columns, rows: Math.ceil(count / columns), placeOf, indexAt };
}

/** The places of a square in the order of the curve. */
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
 * The turn of the curve in a part, so that it looks as it did in the whole.
 *
 * @param offset of the part in the whole; both are powers of 2
 */
export function turnIn(whole: bigint, offset: bigint, size: bigint): number {
  let turn = 0;
  for (let quarter = whole / 4n; quarter >= size && quarter > 0n; quarter /= 4n) {
    turn ^= TURNS[Number((offset / quarter) & 3n) as 0 | 1 | 2 | 3];
  }
  return turn;
}
