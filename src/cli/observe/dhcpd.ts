// dhcpd.leases(5)
import { addressAt, lineError, type Lease } from './lease.ts';

/** `WORDS;` or `WORDS { STATEMENTS }`. */
interface Statement {
  readonly line: number;
  readonly words: string[];
  readonly body: Statement[];
}

const TOKEN = /\n|#.*|"(?:[^"\\\n]|\\.)*"|[{};]|[^\s{};]+/;
/** The states in which a machine has the address. An abandoned one has responded to a ping, or a client has declined it. */
const IN_USE: ReadonlySet<string> = new Set(['active', 'bootp', 'abandoned']);

/** Parses dhcpd.leases or dhcpd6.leases of ISC DHCP. @throws PoolError `import_refused` that names the line */
export function parseDhcpd(text: string, file: string): Lease[] {
  return parseStatements(text, file)
    .flatMap((statement) => (/^ia-[nt]a$/.test(statement.words[0] ?? '') ? statement.body : statement))
    .filter(({ words: [keyword] }) => keyword === 'lease' || keyword === 'iaaddr')
    .map(({ line, words, body }) => {
      const find = (keyword: string) => body.find((each) => each.words[0] === keyword);
      const ends = find('ends');
      const expiry = ends ? parseEnd(ends, file) : Infinity;
      return {
        ip: addressAt(file, line, words[1]),
        expiry: IN_USE.has(find('binding')?.words[2] ?? 'active') ? expiry : 0,
        mac: find('hardware')?.words[2],
        hostname: find('client-hostname')?.words[1]?.replaceAll(/^"|"$/g, ''),
      };
    });
}

/** `ends never`, `ends epoch SECONDS`, or `ends WEEKDAY DATE TIME` in UTC; as seconds since 1970. */
function parseEnd({ line, words: [, first, second = '', time] }: Statement, file: string): number {
  if (first === 'never') return Infinity;
  const seconds = first === 'epoch' ? Number(second) : Date.parse(`${second.replaceAll('/', '-')}T${time}Z`) / 1000;
  if (Number.isNaN(seconds))
    throw lineError(file, line, 'has an invalid time: expected a line such as "ends 4 2026/12/31 23:59:59;"');
  return seconds;
}

function parseStatements(text: string, file: string): Statement[] {
  const all: Statement[] = [];
  const open: Statement[] = [];
  let current: Statement | undefined;
  let line = 1;
  for (const [token] of text.matchAll(new RegExp(TOKEN, 'g'))) {
    if (token === '\n') line++;
    else if (token === '}') {
      if (current || !open.pop())
        throw lineError(file, line, 'has an unexpected }: remove it, or add the missing ; before it');
    } else if (token === ';' || token === '{') {
      current ??= { line, words: [], body: [] };
      (open.at(-1)?.body ?? all).push(current);
      if (token === '{') open.push(current);
      current = undefined;
    } else if (!token.startsWith('#')) (current ??= { line, words: [], body: [] }).words.push(token);
  }
  const unfinished = open[0] ?? current;
  if (unfinished)
    throw lineError(
      file,
      unfinished.line,
      'starts an entry that is never closed: the server may still be writing the file, so try again',
    );
  return all;
}
