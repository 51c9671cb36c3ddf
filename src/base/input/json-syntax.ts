import { quotedExcerpt } from './file-error.ts';

// Explains why JSON.parse has refused a text. Its own messages differ between engines, often lack the position, and quote the
// text around the error, which may be a secret.

const STRING = /"[^"\\\0-\x1f]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[^"\\\0-\x1f]*)*"/;
const LITERAL = /(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)(?![\w.])/;

const EXPECTED = {
  value: 'a value, such as a number or a text in double quotes',
  name: 'a name in double quotes',
  colon: 'a colon',
  '}': 'a comma or }',
  ']': 'a comma or ]',
  end: 'the end of the file',
} as const;
type State = keyof typeof EXPECTED;

/** Describes the first syntax error of a text, with its position. */
export function syntaxErrorOf(text: string): string {
  const closers: ('}' | ']')[] = [];
  let state: State = 'value';
  let previous = '';

  for (const match of text.matchAll(new RegExp(`(${STRING.source}|${LITERAL.source})|[^ \\t\\r\\n]`, 'g'))) {
    const [token, scalar] = match;
    const closer = closers.at(-1);
    const isEmpty = previous === '{' || previous === '[';

    if (state === 'name' && scalar?.startsWith('"')) {
      state = 'colon';
    } else if (state === 'colon' && token === ':') {
      state = 'value';
    } else if (state === 'value' && scalar !== undefined) {
      state = closer ?? 'end';
    } else if (state === 'value' && (token === '{' || token === '[')) {
      closers.push(token === '{' ? '}' : ']');
      state = token === '{' ? 'name' : 'value';
    } else if (state === closer && token === ',') {
      state = closer === '}' ? 'name' : 'value';
    } else if (token === closer && (state === closer || isEmpty)) {
      closers.pop();
      state = closers.at(-1) ?? 'end';
    } else {
      return `${problemOf(token, previous, state)} (${positionOf(text, match.index)})`;
    }
    previous = token;
  }

  return previous === '' ? 'it is empty' : `it ends too early, before ${EXPECTED[state]}`;
}

function problemOf(token: string, previous: string, state: State): string {
  if (token === '"') {
    return 'a text lacks its closing quote, or has a tab or a backslash that must be written as \\t or \\\\';
  }
  if (token === '/' || token === '#') return 'JSON has no comments, so remove this one';
  if (previous === ',' && (token === '}' || token === ']')) return `remove the comma before ${token}`;
  if (state === 'end' && token === '{') {
    return 'it has several values, as in JSON Lines, which must be joined into one list';
  }
  return `expected ${EXPECTED[state]}, but found ${token.startsWith('"') ? 'a text' : quotedExcerpt(token)}`;
}

function positionOf(text: string, index: number): string {
  const before = text.slice(0, index);
  const column = `column ${index - before.lastIndexOf('\n')}`;
  return text.includes('\n') ? `line ${before.split('\n').length}, ${column}` : column;
}
