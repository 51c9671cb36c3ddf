import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { type OperationId, OPERATIONS_BY_ID } from '../../api/endpoints.ts';
import { PoolError } from '../../base/errors.ts';
import { SECRET_PREFIX } from '../../base/process/secret.ts';
import { anonymous, bearerOf, type Identify } from './access.ts';
import type { HttpLog } from './error-handler.ts';
import { isForwarded, type OwnMachine } from './own-machine.ts';

const CREATE_ADMIN = 'ippool token create admin --role admin';
const RESTORE_TOKENS =
  `run ${CREATE_ADMIN} on the server's machine, and then give each host's token its former secret: ` +
  'ippool token create NAME --role allocator --from-file FILE, with its former options';

export interface TokenlessOptions {
  readonly machine: Pick<OwnMachine, 'locate'>;
  /** Whether `--insecure-no-auth` is in effect. */
  readonly servesEveryone: boolean;
  /** Throws for a request of a foreign web page. It is set for a Unix socket, where no other check does that. */
  readonly refuseForeign: ((request: IncomingMessage) => void) | undefined;
  /** Whether new VMs wait because data was lost. */
  readonly isRecovering: () => boolean;
  readonly log: Pick<HttpLog, 'warn'>;
}

/** Identifies callers while the service has neither a token nor OIDC. It serves only its own machine, and clients with a certificate. */
export function tokenless({ machine, servesEveryone, refuseForeign, isRecovering, log }: TokenlessOptions): Identify {
  let hasWarned = false;

  return (request, requestId, operation) => {
    const place = machine.locate(request);
    const isWelcome = servesEveryone || (request.socket as Partial<TLSSocket>).authorized === true;

    // Tokens are lost with the data. Some clients insist on a placeholder, so only a secret that ippool has made suggests a loss.
    if (bearerOf(request)?.startsWith(SECRET_PREFIX)) {
      if (!hasWarned) {
        log.warn({ operation }, `a request has a token, but no token exists. If they were lost, ${RESTORE_TOKENS}`);
      }
      hasWarned = true;
      if (place === 'elsewhere' && isOfHost(operation) && (!isWelcome || isRecovering())) throw lostTokenError();
    }

    if (!isWelcome && place === 'elsewhere') throw strangerError(request);
    // Through a proxy, a browser on this machine reaches even a Unix socket.
    if (!isWelcome && isForwarded(request.headers)) refuseForeign?.(request);
    if (!isWelcome && place === 'container_host' && operation === 'POST /api/v1/tokens') {
      const remedy = `run docker exec CONTAINER ${CREATE_ADMIN}`;
      throw new PoolError('forbidden', `The first token can be created only inside the container: ${remedy}`);
    }
    return anonymous(request, requestId);
  };
}

function isOfHost(operation: OperationId): boolean {
  return OPERATIONS_BY_ID[operation].permission === 'allocate';
}

/** Hosts repeat a request after this error, so they go on by themselves once their tokens exist again. */
function lostTokenError(): PoolError {
  return new PoolError(
    'agents_pending',
    `ippool has no tokens, but this request has one. If they were lost with the data, ${RESTORE_TOKENS}. ` +
      'To go on without tokens, remove the token from this host, and start the server with --insecure-no-auth',
  );
}

function strangerError({ headers }: IncomingMessage): PoolError {
  const proxy = isForwarded(headers) ? ', and believes only a --trusted-proxy' : '';
  return new PoolError(
    'unauthorized',
    `This server has no tokens, so it serves only its own machine${proxy}. ` +
      `Run ${CREATE_ADMIN} there and send a token, or start the server with --insecure-no-auth to let everyone change everything`,
    { reason: 'no_tokens' },
  );
}
