import type { ComponentChildren } from 'preact';
import type { Valued } from './rows.ts';

/** One column of a table. */
export interface TableColumn<Row> extends Valued<Row> {
  /** The heading. Without one, the column appears only in a CSV export. An empty title marks a column of buttons, which is not exported. */
  readonly title?: string;
  /** Renders the cell. By default, the cell shows the plain value. */
  readonly cell?: (row: Row) => ComponentChildren;
  /** The CSS classes of the cells, such as `number`. Columns with `medium` or `wide` are hidden on narrow screens. */
  readonly look?: string;
  /**
   * The column is shown only while this is true for one of the visible rows. By default, a column without `cell` is hidden if it is empty,
   * or if it is the VRF of a site that has only one. It is always exported.
   */
  readonly isNeededFor?: (row: Row) => boolean;
  /** Set this only if the table's `load` can sort by the column, as `pageOf` can. With `ascending`, it cannot reverse the order. */
  readonly canSort?: true | 'ascending';
  /** The value of `sort` that orders the rows as the cells show them, if that is not the column's name. */
  readonly sortKey?: string;
}
