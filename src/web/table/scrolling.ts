import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/** How far from an end of the rows the next ones are loaded; pixels. */
const AHEAD = 400;

/** What shows the neighboring rows. Undefined: there are none, or they are on their way. */
export interface Moves {
  readonly back: (() => void) | undefined;
  readonly more: (() => void) | undefined;
}

/**
 * Moves through a list as the window scrolls towards an end of its rows, and keeps the rows that stay where the reader sees them.
 *
 * @param list contains the rows; undefined: it does not move by scrolling
 * @param start changes when the rows of another place are rendered
 */
export function useScrolling(
  list: RefObject<HTMLElement | null> | undefined,
  start: string | undefined,
  moves: Moves,
): void {
  const last = useRef({ start, moves, y: 0 });
  last.current.moves = moves;
  // Measured while the page still has the old rows. One of the two stays. Not all browsers anchor the scroll position themselves.
  const ends =
    last.current.start === start ? [] : list?.current?.querySelectorAll('tbody tr:is(:first-child, :last-child)');
  const anchors = [...(ends ?? [])].map((row) => ({ row, top: row.getBoundingClientRect().top }));
  useLayoutEffect(() => {
    const anchor = anchors.find(({ row }) => row.isConnected);
    if (anchor) scrollBy(0, anchor.row.getBoundingClientRect().top - anchor.top);
    last.current = { start, moves, y: scrollY };
  }, [start]);
  useLayoutEffect(() => {
    if (!list) return undefined;
    // Only in the direction of the scrolling: a tall window is near both ends, and would move to and fro.
    const move = () => {
      const { y, moves: now } = last.current;
      const box = list.current?.getBoundingClientRect();
      last.current.y = scrollY;
      if (box && scrollY > y && box.bottom < innerHeight + AHEAD) now.more?.();
      if (box && scrollY < y && box.top > -AHEAD) now.back?.();
    };
    addEventListener('scroll', move);
    return () => removeEventListener('scroll', move);
  }, [list]);
}
