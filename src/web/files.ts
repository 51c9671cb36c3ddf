/** A static file that is served to browsers. */
interface WebFile {
  readonly path: string;
  readonly type: string;
  readonly etag: string;
  readonly gzip: string;
}

/** The files of the console. The list is empty in the source; scripts/bundle.mjs fills it during the build. */
export const FILES: readonly WebFile[] = [];
