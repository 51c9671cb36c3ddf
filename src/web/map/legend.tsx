import { useEffect, useRef } from 'preact/hooks';
import type { NetworkMap } from '../../client/client.ts';
import { explainStates } from '../network/addresses/states.ts';
import type { Tiles } from './tiles.ts';

const USE = [
  ['2', 'A little'],
  ['5', 'Half'],
  ['9', 'All in use'],
] as const;
const STATES = [
  ['.', explainStates('free')],
  ['w', explainStates('withheld')],
  ['c', explainStates('cooling')],
  ['x', explainStates('reserved', 'excluded')],
] as const;
const OTHERS = [
  ['*', 'another value'],
  ['-', 'none'],
] as const;

/** What the cells of a map mean. */
export function Legend({ map, tiles }: { readonly map: NetworkMap; readonly tiles: Tiles }) {
  const { values, marks, prefix, cell_prefix_length } = map;
  const isExact = cell_prefix_length === (prefix.includes(':') ? 128 : 32);
  const letters = values.map((value, index) => [String.fromCharCode(65 + index), value] as const);
  const used =
    values.length > 0 ? [...letters, ...OTHERS] : isExact ? [['9', explainStates('allocated')] as const] : USE;
  const isNeeded = (mark: string) => (/\d/.test(mark) ? /\d/.test(marks) : marks.includes(mark));
  return (
    <ul class="legend">
      {[...used, ...STATES]
        .filter(([mark]) => isNeeded(mark))
        .map(([mark, text]) => (
          <li key={mark}>
            <Tile mark={mark} tiles={tiles} /> {text}
          </li>
        ))}
    </ul>
  );
}

function Tile({ mark, tiles }: { readonly mark: string; readonly tiles: Tiles }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  useEffect(() => {
    const tile = tiles(mark);
    if (!canvas.current) return;
    Object.assign(canvas.current, { width: tile.width, height: tile.height });
    canvas.current.getContext('2d')?.drawImage(tile, 0, 0);
  }, [mark, tiles]);
  return <canvas ref={canvas} />;
}
