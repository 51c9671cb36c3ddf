import { wrap, wrapCommand } from './wrap.ts';

export type HelpRow = readonly [name: string, help: string];

/** Help is wrapped at this width even in a wider terminal, except with `--all`. */
export const HELP_WIDTH = 80;

const INDENT = 4;

/** Lays out a title and two columns. @param width the width of the first column */
export function helpSection(title: string, rows: readonly HelpRow[], columns: number, width = nameWidth(rows)): string {
  const lines = rows.map(([name, help]) => `    ${name.padEnd(width)}  ${wrap(help, INDENT + width + 2, columns)}\n`);
  return `\n  ${wrap(title, 2, columns)}\n${lines.join('')}`;
}

/** Lays out a title and command lines. @param lines the arguments of each line, without the name of the program */
export function exampleSection(title: string, lines: readonly string[], columns: number): string {
  return `\n  ${title}\n${lines.map((line) => `    ${wrapCommand(`$ ippool ${line}`, INDENT, columns)}\n`).join('')}`;
}

export function nameWidth(rows: readonly HelpRow[]): number {
  return Math.max(...rows.map(([name]) => name.length));
}
