import { type ParseErrorCode, printParseErrorCode, visit } from 'jsonc-parser';
import { PoolError } from '../errors.ts';
import { quotedExcerpt } from './file-error.ts';

type Code = ReturnType<typeof printParseErrorCode>;

const BAD_TEXT = 'a text lacks its closing quote, or has a tab or a backslash that must be written as \\t or \\\\';

const PROBLEMS: Readonly<Partial<Record<Code, string>>> = {
  PropertyNameExpected: 'expected a name in double quotes',
  ValueExpected: 'expected a value',
  ColonExpected: 'expected a colon',
  CommaExpected: 'expected a comma or a closing bracket',
  EndOfFileExpected: 'expected the end of the file; several values, as in JSON Lines, must be joined into one list',
  InvalidCommentToken: 'JSON has no comments, so remove this one',
  UnexpectedEndOfNumber: 'a number is incomplete',
  UnexpectedEndOfString: BAD_TEXT,
  InvalidUnicode: BAD_TEXT,
  InvalidEscapeCharacter: BAD_TEXT,
  InvalidCharacter: BAD_TEXT,
};

/**
 * Throws the first syntax error of a text that JSON.parse has refused. The messages of JSON.parse often lack the position, and quote the
 * text around the error, which may be a secret.
 *
 * @throws PoolError `usage`
 */
export function throwSyntaxError(text: string, file: string): never {
  const refuse = (problem: string): never => {
    throw new PoolError('usage', `${file} is not valid JSON: ${problem}`, { field: 'FILE' });
  };

  const onError = (code: ParseErrorCode, offset: number, _: number, line: number, column: number): never => {
    if (offset === text.length) refuse(text.trim() === '' ? 'it is empty' : 'it ends too early');
    const position = `${text.includes('\n') ? `line ${line + 1}, ` : ''}column ${column + 1}`;
    return refuse(`${problemAt(text, offset, printParseErrorCode(code))} (${position})`);
  };
  visit(text, { onError }, { disallowComments: true });
  return refuse('check its syntax');
}

function problemAt(text: string, offset: number, code: Code): string {
  const found = text.charAt(offset);
  if (found === '#') return 'JSON has no comments, so remove this one';
  if ('}]'.includes(found) && text.slice(0, offset).trimEnd().endsWith(',')) return `remove the comma before ${found}`;
  return PROBLEMS[code] ?? `unexpected ${quotedExcerpt(found)}; names and texts need double quotes`;
}
