/** The minimum length to wrap at, even if the indentation leaves less room. */
const SHORTEST = 20;

/**
 * Breaks a text between words, so that help fits a terminal.
 *
 * @param indent columns before the text, and before each of its further lines
 * @param columns the width to wrap at; `Infinity` keeps the text on one line
 */
export function wrap(text: string, indent: number, columns: number): string {
  const room = Math.max(SHORTEST, columns - indent);
  const lines: string[] = [];
  for (const word of text.match(/\s*\S+/g) ?? []) {
    const line = lines.at(-1);
    if (line !== undefined && line.length + word.length <= room) lines[lines.length - 1] = line + word;
    else lines.push(word.trimStart());
  }
  return lines.join(`\n${' '.repeat(indent)}`);
}
