import type { PoolError } from '../../errors.ts';
import { EngineError, type Failure } from '../replicated/engine.ts';
import { restoredError } from '../unavailable.ts';

/** What the driver reports: an error of the server has an SQLSTATE. Its severity is a word in the language of the server. */
interface Reported {
  readonly message?: string;
  readonly code?: string | undefined;
}

/** The login, the database, or a certificate: repeating does not help. */
const DISTRUST = /^(28|3D|ERR_TLS|.*CERT|.*_SIGNATURE)/;
/** What to do, by the beginning of the code. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^28P01/, 'set it in PGPASSWORD, or in the password file ~/.pgpass'],
  [/^3D000/, 'create it with createdb, or specify another database in --postgres'],
  [/^ERR_TLS_CERT_ALTNAME/, "use the host name from the server's certificate in --postgres"],
  [
    /CERT|_SIGNATURE/,
    'specify the file with the CA that signed its certificate: --postgres "postgresql://…?sslrootcert=ca.pem"',
  ],
];
/** Classes of errors by which the server refused a statement, and would do so again. */
const REFUSALS = /^(0A|22|23|3F|42|54|P0|XX)/;

/** What a call to PostgreSQL that did not succeed means for the log. */
export function failureOf({ message = 'no reason', code = '' }: Reported, server: string): PoolError {
  if (code === 'IP001') return restoredError();
  const [, remedy] = REMEDIES.find(([codes]) => codes.test(code)) ?? [];
  const reason = `PostgreSQL at ${server}: ${message}${code === '' ? '' : ` (${code})`}${remedy === undefined ? '' : `: ${remedy}`}`;
  return new EngineError(kindOf(code), reason);
}

function kindOf(code: string): Failure {
  if (code === 'IP002') return 'compacted';
  if (DISTRUST.test(code)) return 'distrusted';
  if (code === '53100') return 'full';
  return REFUSALS.test(code) ? 'refused' : 'unknown';
}
