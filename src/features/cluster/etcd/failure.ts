import { type ServiceError, status } from '@grpc/grpc-js';
import { EngineError, type EngineFailure } from '../log/engine.ts';

/** Converts a failed gRPC call to an `EngineError`, classified by whether the call may have taken effect. */
export function etcdFailureOf(error: Partial<ServiceError>, endpoint: string): EngineError {
  const name = status[error.code ?? status.UNKNOWN];
  const details = inShort(error.details ?? error.message ?? 'no reason');
  const remedy = DISTRUST.find(([pattern]) => pattern.test(details))?.[1];
  const reason = `etcd at ${endpoint}: ${remedy === undefined ? '' : `${remedy}: `}${details} (${name})`;
  return new EngineError(remedy === undefined ? kindOf(name, details) : 'distrusted', reason);
}

function kindOf(name: string, details: string): EngineFailure {
  if (name === 'RESOURCE_EXHAUSTED' && details.includes('database space exceeded')) return 'full';
  if (name === 'OUT_OF_RANGE' && details.includes('compacted')) return 'compacted';
  return REFUSALS.test(name) ? 'refused' : 'unknown';
}

/** Shortens a gRPC error message by removing the library's own diagnostics. */
function inShort(details: string): string {
  return details
    .replace(/\s*Resolution note:.*$/s, '')
    .replace(/^No connection established\. Last error: (?:Error: )?/, 'no connection: ')
    .replace(/^Deadline exceeded after ([\d.]+s).*$/s, 'no response within $1');
}

/** The messages of Node.js and OpenSSL for a failed TLS handshake, each with its remedy. */
const DISTRUST: readonly (readonly [RegExp, string])[] = [
  [/certificate (has expired|is not yet valid)/, 'renew its certificate, or set the clock of this machine'],
  [
    /does not match certificate's altnames/,
    'its certificate must name this host, or --etcd must use a host that the certificate names',
  ],
  [
    /unable to (verify the first|get (local )?issuer) certificate|self[- ]signed certificate/,
    '--etcd-ca must contain its certificate authority',
  ],
  [
    /alert (bad certificate|unknown ca|certificate \w+)/,
    'it rejected the client certificate; --etcd-cert must be valid and signed by a CA that etcd trusts',
  ],
];

/** The gRPC statuses that are caused by the request or the data, so that another endpoint would return them too. */
const REFUSALS =
  /^(INVALID_ARGUMENT|NOT_FOUND|ALREADY_EXISTS|FAILED_PRECONDITION|OUT_OF_RANGE|UNIMPLEMENTED|PERMISSION_DENIED|UNAUTHENTICATED)$/;
