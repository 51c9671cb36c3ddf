/** A file that browsers get. */
interface WebFile {
  readonly path: string;
  readonly type: string;
  readonly etag: string;
  readonly gzip: string;
}

/** The files of the console. scripts/bundle.mjs puts them here: the sources alone have none. */
export const FILES: readonly WebFile[] = [];
