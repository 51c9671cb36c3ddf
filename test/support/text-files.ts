/** src/ imports such files as strings. scripts/bundle.mjs has the same list. */
export const TEXT_EXTENSIONS: readonly string[] = ['.service', '.timer', '.sh'];
