// Finds ranges whose ends are in two cells or two lines. They are reserved, and never imported.

import { isRange, type Mention } from '../formats/mentions.ts';
import { headingWordsOf } from './column-evidence.ts';

export const RANGE_START =
  /\b(?:start(?:s|ing|adresse)?|first|from|begin(?:s|ning)?|low(?:er|est)?|min(?:imum)?|von|anfang)\b/;
export const RANGE_END =
  /\b(?:end(?:s|ing|e|adresse)?|last|to|until|through|stop|high(?:er|est)?|upper|max(?:imum)?|bis)\b/;
export const OF_ROUTER = /\b(?:gateway|gw|router)\b/;

/** The advice for ends that their headings do not reveal. */
export const RANGE_ENDS_REMEDY = "if two columns are a range's ends, reserve FIRST-LAST";

/** A range that may lie between two addresses of a file. */
export interface PossibleRange extends Mention {
  readonly ends: readonly Mention[];
}

/** Joins the addresses of a text that are called a start and an end. */
export function rangesInText(mentions: readonly Mention[]): PossibleRange[] {
  return joinNeighbors(mentions, areCalledEnds);
}

/** Joins neighboring addresses in a row whose headings call them a start and an end. */
export function rangesInCells(cells: readonly Mention[]): PossibleRange[] {
  const areEnds = (start: Mention, end: Mention) => start.line === end.line && areCalledEnds(start, end);
  const ranges = joinNeighbors(cells, areEnds);

  // The column of the end may stand before that of the start.
  const joined = new Set(ranges.flatMap(({ ends }) => ends));
  const others = cells.filter((cell) => !joined.has(cell)).reverse();
  return [...ranges, ...joinNeighbors(others, areEnds)];
}

/** Whether the words of a heading, or the first words of a line, match any of the patterns. */
export function saysAny(text: string, ...patterns: readonly RegExp[]): boolean {
  const words = headingWordsOf(text);
  return patterns.some((pattern) => pattern.test(words));
}

function areCalledEnds(start: Mention, end: Mention): boolean {
  return saysAny(start.text, RANGE_START) && saysAny(end.text, RANGE_END);
}

function joinNeighbors(
  mentions: readonly Mention[],
  mayBeEnds: (start: Mention, end: Mention) => boolean,
): PossibleRange[] {
  const addresses = mentions.filter((mention) => !isRange(mention));
  return addresses.flatMap((start, index) => {
    const end = addresses[index + 1];
    if (!end || end.range.first <= start.range.first || !mayBeEnds(start, end)) return [];

    const range = { ...start.range, last: end.range.last };
    return { line: start.line, label: start.label, range, text: `${start.text} ${end.text}`, ends: [start, end] };
  });
}
