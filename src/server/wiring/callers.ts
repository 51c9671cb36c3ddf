import type { Logger } from 'pino';
import type { TokenTable } from '../../core/access/token-table.ts';
import type { Config } from '../../config/config.ts';
import { PoolError } from '../../base/errors.ts';
import { secretDigestOf } from '../../base/process/secret.ts';
import type { Tokens } from '../../core/tokens.ts';

interface Callers {
  readonly log: Logger;
  readonly tokens: TokenTable;
  readonly useCase: Tokens;
  /** Whether the store has never had a network. */
  readonly isNew: boolean;
}

/**
 * Creates the first token from `--admin-token-file` if no token exists. With neither a token nor OIDC, anyone who can connect may change
 * everything. If other machines can connect, that is allowed only with existing data or with `--insecure-no-auth`.
 *
 * @throws PoolError `usage` when a new service, or one with `--require-token`, would be open to other machines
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

  const danger = `no token exists, so anyone who can connect to ${host} can change everything`;
  if (isNew && !insecureNoAuth) {
    const remedy =
      'set --admin-token-file, or start with --host 127.0.0.1 and run: ippool token create NAME --role admin';
    throw new PoolError(
      'usage',
      `${danger}: ${remedy}. To run without authentication anyway, pass --insecure-no-auth`,
      { field: '--host' },
    );
  }
  log.warn(`${danger}. Run: ippool token create NAME --role admin`);
}
