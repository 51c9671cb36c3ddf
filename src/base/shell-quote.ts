/** Quotes a text as one word of a POSIX shell, which expands nothing in it. */
export function shellQuoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** Like {@link shellQuoted}, but leaves a plain word unquoted, for commands that people read. */
export function shellWord(text: string): string {
  return /^[\w./:=+-]+$/.test(text) ? text : shellQuoted(text);
}
