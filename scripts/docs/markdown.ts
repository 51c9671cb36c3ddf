import { wrapCommand } from '../../src/cli/help/wrap.ts';

const COLUMNS = 80;
const NOTICE = '<!-- Generated from the code by `npm run docs` (scripts/docs/). Do not edit. -->';

/** A generated page. Empty blocks are left out. */
export function page(title: string, ...blocks: readonly string[]): string {
  return `${[NOTICE, `# ${title}`, ...blocks].filter((block) => block !== '').join('\n\n')}\n`;
}

/** A table of Markdown cells, or nothing if there are no rows. */
export function table(heads: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return '';
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(heads), `|${'---|'.repeat(heads.length)}`, ...rows.map(line)].join('\n');
}

/** A list with one item on each line, or nothing if there are none. */
export function bullets(items: readonly string[]): string {
  return items.map((item) => `- ${item}`).join('\n');
}

export function code(text: string): string {
  return `\`${text}\``;
}

export function codeList(texts: readonly string[]): string {
  return texts.map(code).join(', ');
}

/** A block of wrapped shell commands, or nothing if there are none. */
export function shell(commands: readonly string[]): string {
  return commands.length === 0
    ? ''
    : ['```sh', ...commands.map((command) => wrapCommand(command, 0, COLUMNS)), '```'].join('\n');
}

/** Escapes help text from the code, in which only backticks are meant as Markdown. */
export function plain(text: string): string {
  return text.replaceAll(/`[^`]*`|[\\*<[~]|\b_|_\b/g, (found) => (found.length > 1 ? found : `\\${found}`));
}

export function sentence(text: string): string {
  return text.endsWith('.') ? plain(text) : `${plain(text)}.`;
}

/** The anchor that GitHub and similar sites give a heading. */
export function anchor(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}
