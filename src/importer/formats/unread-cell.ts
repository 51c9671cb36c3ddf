import { parseRange, type Range } from '../../base/net/range.ts';
import { mentionsIn } from './mentions.ts';
import { completed, withoutPadding } from './spelling.ts';

const PORT: Readonly<RegExp> = /(?<=\.\d{1,3}|\]):\d+/g;
/** An IPv4 address and the last numbers of further ones, as in `10.0.1.4, 5 & .6`. A single number after a slash is a prefix length. */
const LIST: Readonly<RegExp> =
  /((?:\d{1,3}\.){3}\d{1,3})(?!\/\d+(?![\d/]))((?: ?(?:[,;&+/]|and|or|und) ?\.?\d{1,3}(?![\w.]))+)/gi;

/** Returns the addresses that can still be made out in a cell that should have one address or range, but cannot be read. */
export function rangesInUnreadCell(cell: string): Range[] {
  const text = cell.slice(0, 1000).replaceAll(/\s+/g, ' ').replaceAll(PORT, '');
  const abbreviated = [...text.matchAll(LIST)].flatMap(([, first = '', others = '']) =>
    (others.match(/\d+/g) ?? []).flatMap((last) => parseRange(withoutPadding(completed(last, first))) ?? []),
  );
  return [...mentionsIn(0, text).map(({ range }) => range), ...abbreviated];
}
