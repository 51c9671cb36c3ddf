// The limits of files. docs/operate/limits.md lists them.

export const MIB = 1024 * 1024;

/** Maximum size of a file that is read as a whole. A JavaScript string holds little more. */
export const FILE_BYTES = 500 * MIB;
/** Maximum size of a file of settings, templates, or a secret. */
export const SETTINGS_BYTES = 16 * MIB;
/** Maximum number of rows in a table. Excel's own limit is about half of this. */
export const ROW_LIMIT = 2_000_000;
/** Maximum number of columns, the same as in Excel. */
export const COLUMN_LIMIT = 16_384;
/** Maximum depth of nested lists, objects, elements, or blocks. */
export const DEPTH_LIMIT = 64;
