import type { Logger } from 'pino';
import type { TokenTable } from '../../core/access/token-table.ts';
import type { Config } from '../../config/config.ts';
import { PoolError } from '../../base/errors.ts';
import { readContainerNetwork } from '../../base/linux/container-network.ts';
import { readOwnAddresses } from '../../base/linux/own-addresses.ts';
import { secretDigestOf } from '../../base/process/secret.ts';
import type { Tokens } from '../../core/tokens.ts';
import type { Identify } from '../http/access.ts';
import { foreignRefusal } from '../http/origin.ts';
import { OwnMachine } from '../http/own-machine.ts';
import { tokenless } from '../http/tokenless.ts';

interface Callers {
  readonly log: Logger;
  readonly tokens: TokenTable;
  readonly useCase: Tokens;
  /** Whether the store has never had a network. */
  readonly isNew: boolean;
}

/** Returns the rule for callers while the service has neither a token nor OIDC. */
export function tokenlessOf(config: Config, log: Logger, isRecovering: () => boolean): Identify {
  const isOnSocket = config.socket !== undefined;
  const machine = new OwnMachine({
    look: () => ({
      addresses: readOwnAddresses().flatMap(({ ip, isTentative }) => (isTentative ? [] : ip)),
      container: config.isInImage ? readContainerNetwork() : undefined,
    }),
    proxies: config.limits.proxies,
    isOnSocket,
  });
  return tokenless({
    machine,
    servesEveryone: config.insecureNoAuth && !config.requireToken,
    refuseForeign: isOnSocket ? foreignRefusal(config.allowedHosts, config.allowedOrigins) : undefined,
    isRecovering,
    log,
  });
}

/**
 * Creates the first token from `--admin-token-file` if no token exists. If there is none even then, it logs who is served.
 *
 * @throws PoolError `usage` when a service with `--require-token` would listen to other machines without a token
 */
export async function openToCallers(config: Config, { log, tokens, useCase, isNew }: Callers): Promise<void> {
  const { adminToken, host, isLocal, insecureNoAuth, requireToken, oidc, readsOnly } = config;
  if (tokens.isEmpty && adminToken !== undefined && !readsOnly) {
    const scope = { actor: 'ippool', requestId: 'start' };
    await useCase
      .add(scope, { name: 'admin', role: 'admin', digest: secretDigestOf(adminToken) })
      .catch((error: unknown) => {
        if (isNew) throw error;
        log.warn(
          { err: error },
          'could not create the token from --admin-token-file; restart this node later to retry',
        );
      });
  }

  if (tokens.isEmpty && oidc) {
    log.warn(
      'no token exists, so only signed-in users can use this service; set --admin-token-file to create a token for hooks',
    );
  }
  if (!tokens.isEmpty || isLocal || oidc) return;

  if (requireToken) {
    const remedy = 'run ippool setup server, or set --admin-token-file';
    throw new PoolError('usage', `no token exists, so --require-token forbids listening on ${host}: ${remedy}`, {
      field: '--require-token',
    });
  }

  const effect = insecureNoAuth
    ? `anyone who can connect to ${host} can change everything`
    : 'only this machine is served';
  log.warn(`no token exists, so ${effect}. Run: ippool token create NAME --role admin`);
}
