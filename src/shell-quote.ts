/** Quotes a text as one word of a POSIX shell, which expands nothing in it. */
export function shellQuoted(text: string): string {
  return `'${text.replaceAll("'", String.raw`'\''`)}'`;
}

/** As {@link shellQuoted}, for a command that people read: a plain word gets no quotes. */
export function shellWord(text: string): string {
  return /^[\w./:=+-]+$/.test(text) ? text : shellQuoted(text);
}
