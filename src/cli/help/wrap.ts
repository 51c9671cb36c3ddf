/** The minimum length to wrap at, even if the indentation leaves less room. */
const SHORTEST = 20;

/** Matches a firewall's command, which ends its text. It is never broken, because a pasted first line could open every port. */
const FIREWALL_COMMAND = String.raw`\s*(?:ufw (?:prepend|route) |firewall-cmd --|iptables -I ).*`;

/**
 * Breaks a text between words, so that help fits a terminal.
 *
 * @param indent columns before the text, and before each of its further lines
 * @param columns the width to wrap at; `Infinity` keeps the text on one line
 */
export function wrap(text: string, indent: number, columns: number): string {
  return fillLines(text.match(new RegExp(String.raw`${FIREWALL_COMMAND}|\s*\S+`, 'g')) ?? [], indent, columns);
}

/** Matches a command that a sentence suggests. It ends with the clause, or at a word that continues the sentence. */
const SUGGESTED = String.raw`(?<=\b(?:[Rr]un|[Ss]ee|with)|:|&&) ippool .*?(?=[.,] |\.?$| (?:&&|and|as|if|on|or|to) )[.,]?`;

/** Like {@link wrap}, but keeps each suggested command on one line, even a line that is too long, so that the command can be copied. */
export function wrapAdvice(text: string, indent: number, columns: number): string {
  return fillLines(
    text.match(new RegExp(String.raw`${SUGGESTED}|${FIREWALL_COMMAND}|\s*\S+`, 'g')) ?? [],
    indent,
    columns,
  );
}

/** @param words each with the space before it */
function fillLines(words: readonly string[], indent: number, columns: number): string {
  const room = Math.max(SHORTEST, columns - indent);
  const lines: string[] = [];
  for (const word of words) {
    const line = lines.at(-1);
    if (line !== undefined && line.length + word.length <= room) lines[lines.length - 1] = line + word;
    else lines.push(word.trimStart());
  }
  return lines.join(`\n${' '.repeat(indent)}`);
}

/** Matches a word of a command line, which may have quoted parts. */
const WORD = String.raw`(?:"[^"]*"|'[^']*'|\S)+`;
/** Matches a word, or a flag together with its value. */
const ARGUMENT = String.raw`-\S+ (?![-|>])${WORD}|${WORD}`;

/**
 * Breaks a command line with backslashes, so that it still works when it is copied. A flag stays with its value if both fit on a line.
 *
 * @param indent columns before the command; its further lines are indented by four more
 */
export function wrapCommand(command: string, indent: number, columns: number): string {
  if (indent + command.length <= columns) return command;
  const margin = ' '.repeat(indent + 4);
  const fits = (line: string) => `${line} \\`.length <= columns;
  const [first = '', ...parts] = (command.match(new RegExp(ARGUMENT, 'g')) ?? []).flatMap((part) =>
    fits(margin + part) ? part : (part.match(new RegExp(WORD, 'g')) ?? []),
  );
  const lines: string[] = [];
  let line = ' '.repeat(indent) + first;
  for (const part of parts) {
    if (fits(`${line} ${part}`)) {
      line += ` ${part}`;
    } else {
      lines.push(line);
      line = margin + part;
    }
  }
  return [...lines, line].join(' \\\n').trimStart();
}
