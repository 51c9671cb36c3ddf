import { FORMAT_VERSION } from '../../../../src/core/store/journal/codec/format.ts';

/** How a file of this release begins, or one of another version. */
export const headOf = (version = FORMAT_VERSION) => `{"v":${version},`;

/** The text of a file, as if the next format version were in its header. */
export const asNewer = (text: string) => text.replace(headOf(), headOf(FORMAT_VERSION + 1));
