// Parses the lease file of ISC DHCP, as described in dhcpd.leases(5).
import { lineError } from '../../base/input/file-error.ts';
import { type DhcpdStatement, statementValuesOf, stringOf } from '../../importer/formats/hosts/dhcpd-syntax.ts';
import { addressAt, type LeaseFileEntry } from './lease.ts';

/** The binding states in which an address is in use. `abandoned` means that it has answered a ping, or that a client has declined it. */
const IN_USE: ReadonlySet<string> = new Set(['active', 'bootp', 'abandoned']);

/** The leases in dhcpd.leases or dhcpd6.leases of ISC DHCP. @throws PoolError `import_refused` that names the line */
export function leasesOfDhcpd(statements: readonly DhcpdStatement[], file: string): LeaseFileEntry[] {
  return statements
    .flatMap((statement) => (/^ia-[nt]a$/i.test(statement.words[0] ?? '') ? statement.body : statement))
    .filter(({ words: [keyword = ''] }) => /^(?:lease|iaaddr)$/i.test(keyword))
    .map(({ line, words, body }) => {
      const ends = body.find((each) => each.words[0]?.toLowerCase() === 'ends');
      const expiry = ends ? parseEnd(ends, file) : Infinity;
      return {
        ip: addressAt(file, line, words[1]),
        expiry: IN_USE.has(statementValuesOf(body, 'binding')?.[1]?.toLowerCase() ?? 'active') ? expiry : 0,
        mac: statementValuesOf(body, 'hardware')?.[1],
        hostname: stringOf(statementValuesOf(body, 'client-hostname')?.[0]),
      };
    });
}

/** Parses `ends never`, `ends epoch SECONDS`, or `ends WEEKDAY DATE TIME` (in UTC) into seconds since 1970. */
function parseEnd({ line, words: [, first, second = '', time] }: DhcpdStatement, file: string): number {
  if (first === 'never') return Infinity;
  const seconds = first === 'epoch' ? Number(second) : Date.parse(`${second.replaceAll('/', '-')}T${time}Z`) / 1000;
  if (Number.isNaN(seconds)) {
    throw lineError(file, line, 'has an invalid time: expected a line such as "ends 4 2026/12/31 23:59:59;"');
  }
  return seconds;
}
