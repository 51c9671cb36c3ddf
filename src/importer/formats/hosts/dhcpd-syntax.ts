// The syntax that dhcpd.conf(5) and dhcpd.leases(5) of ISC DHCP share.
import { lineError } from '../../../base/input/file-error.ts';
import { DEPTH_LIMIT } from '../../../base/input/limits.ts';

/** `WORDS;` or `WORDS { STATEMENTS }`. */
export interface DhcpdStatement {
  readonly line: number;
  /** A string keeps its quotes; see {@link stringOf}. */
  readonly words: string[];
  readonly body: DhcpdStatement[];
}

const TOKEN = /\n|#.*|"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|[{};]|[^\s{};#",]+/;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b' };

/** @throws PoolError `import_refused` that names the line */
export function parseStatements(text: string, file: string): DhcpdStatement[] {
  const all: DhcpdStatement[] = [];
  const open: DhcpdStatement[] = [];
  let current: DhcpdStatement | undefined;
  let line = 1;
  for (const [token] of text.matchAll(new RegExp(TOKEN, 'g'))) {
    if (token === '\n') {
      line++;
    } else if ((token === '{' || token === '}') && current && definesOption(current)) {
      current.words.push(token);
    } else if (token === '}') {
      if (current || !open.pop()) {
        throw lineError(file, line, 'has an unexpected }: remove it, or add the missing ; before it');
      }
    } else if (token === ';' || token === '{') {
      current ??= { line, words: [], body: [] };
      (open.at(-1)?.body ?? all).push(current);
      if (token === '{' && open.push(current) > DEPTH_LIMIT) {
        throw lineError(file, line, `is nested deeper than the limit of ${DEPTH_LIMIT} levels`);
      }
      current = undefined;
    } else if (!token.startsWith('#')) {
      (current ??= { line, words: [], body: [] }).words.push(token);
    }
  }

  const unfinished = open[0] ?? current;
  if (unfinished) {
    const problem = 'starts an entry that is never closed: correct it, or try again if the server is writing the file';
    throw lineError(file, unfinished.line, problem);
  }
  return all;
}

/** The braces in `option NAME code 224 = { text, boolean };` enclose a record type, not a block. See dhcp-options(5). */
function definesOption({ words: [keyword, , code] }: DhcpdStatement): boolean {
  return keyword?.toLowerCase() === 'option' && code?.toLowerCase() === 'code';
}

/** Finds the first statement that begins with `keywords`, such as `hardware ethernet`, and returns its other words. Ignores case. */
export function statementValuesOf(
  statements: readonly DhcpdStatement[],
  ...keywords: readonly string[]
): string[] | undefined {
  return statements
    .find(({ words }) => keywords.every((keyword, index) => words[index]?.toLowerCase() === keyword))
    ?.words.slice(keywords.length);
}

/** The text of a word. In a string, dhcpd writes each byte outside of ASCII in octal: `"B\303\274ro"`. */
export function stringOf(word: string | undefined): string | undefined {
  if (!word?.startsWith('"')) return word;
  return word.replaceAll(/^"|"$/g, '').replaceAll(/((?:\\[0-3][0-7]{2})+)|\\(.)/g, (_, octal?: string, other = '') => {
    if (octal === undefined) return ESCAPES[other as string] ?? (other as string);
    const bytes = Uint8Array.from(octal.split('\\').slice(1), (digits) => parseInt(digits, 8));
    const text = new TextDecoder().decode(bytes);
    return text.includes('\uFFFD') ? new TextDecoder('latin1').decode(bytes) : text;
  });
}
