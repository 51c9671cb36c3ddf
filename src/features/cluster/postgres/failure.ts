import type { PoolError } from '../../../base/errors.ts';
import { EngineError, type EngineFailure } from '../log/engine.ts';
import { restoredError } from '../../../core/store/unavailable.ts';

/** An error from the driver. Errors of the server have an SQLSTATE in `code`; their severity is localized, so it is not used. */
interface Reported {
  readonly message?: string;
  readonly code?: string | undefined;
}

/** The error codes for a failed login, an unknown database, or a bad certificate. Retrying does not help. */
const DISTRUST = /^(28|3D|ERR_TLS|.*CERT|.*_SIGNATURE)/;
/** The advice for the operator, by error code. */
const REMEDIES: readonly (readonly [RegExp, string])[] = [
  [/^28P01/, 'set it in PGPASSWORD, or in the password file ~/.pgpass'],
  [/^3D000/, 'create it with createdb, or specify another database in --postgres'],
  [/^ERR_TLS_CERT_ALTNAME/, "use the host name from the server's certificate in --postgres"],
  [
    /CERT|_SIGNATURE/,
    'specify the file with the CA that signed its certificate: --postgres "postgresql://…?sslrootcert=ca.pem"',
  ],
];
/** The SQLSTATE classes with which the server refuses a statement, and would refuse it again. */
const REFUSALS = /^(0A|22|23|3F|42|54|P0|XX)/;

/** Converts a failed call to PostgreSQL to a PoolError, classified by whether the call may have taken effect. */
export function postgresFailureOf({ message = 'no reason', code = '' }: Reported, server: string): PoolError {
  if (code === 'IP001') return restoredError();
  const [, remedy] = REMEDIES.find(([codes]) => codes.test(code)) ?? [];
  const reason = `PostgreSQL at ${server}: ${message}${code === '' ? '' : ` (${code})`}${remedy === undefined ? '' : `: ${remedy}`}`;
  return new EngineError(kindOf(code), reason);
}

function kindOf(code: string): EngineFailure {
  if (code === 'IP002') return 'compacted';
  if (DISTRUST.test(code)) return 'distrusted';
  if (code === '53100') return 'full';
  return REFUSALS.test(code) ? 'refused' : 'unknown';
}
