import type { RefObject } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

/** The distance from either end of the rows at which scrolling loads more, in pixels. */
const AHEAD = 400;

/** The functions that show the previous and the next rows. Each is undefined if there are no such rows, or while rows are loading. */
export interface Moves {
  readonly back: (() => void) | undefined;
  readonly more: (() => void) | undefined;
}

/**
 * Implements endless scrolling: loads more rows as the window nears either end of a list, and keeps the remaining rows at the same position
 * on the screen.
 *
 * @param list the element that contains the rows; undefined turns endless scrolling off
 * @param start the cursor of the first row, which changes when other rows are rendered
 */
export function useScrolling(
  list: RefObject<HTMLElement | null> | undefined,
  start: string | undefined,
  moves: Moves,
): void {
  const last = useRef({ start, moves, y: 0 });
  last.current.moves = moves;

  // Measure the first and last row while the DOM still has the old rows. One of the two remains, and anchors the scroll position, which not
  // all browsers do by themselves.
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
    // Load only in the direction of scrolling, because a tall window is near both ends and would move back and forth.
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
