import { percent } from '../parts.tsx';
import type { OccupiedSpace } from './space.ts';

/** Draws a container as a bar that shows where its children lie. */
export function PlaceBar({ space: { share, parts } }: { readonly space: OccupiedSpace }) {
  const text = `${percent(share)} of the container`;
  return (
    <span class="bar places" role="img" aria-label={text} title={text}>
      {parts.map(({ from, to }) => (
        <span key={from} style={{ left: `${from}%`, width: `${to - from}%` }} />
      ))}
    </span>
  );
}
