import type { Logger } from 'pino';
import type { TokenTable } from '../access/token-table.ts';
import type { Config } from '../config/config.ts';
import { PoolError } from '../errors.ts';
import { digestOf } from '../http/secret.ts';
import type { Tokens } from '../service/access/tokens.ts';

interface Callers {
  readonly log: Logger;
  readonly tokens: TokenTable;
  readonly useCase: Tokens;
  /** Whether the store has never had a network. */
  readonly isNew: boolean;
}

/**
 * Creates the first token, if there is none and the settings have its secret. Without any, everybody who can connect may change
 * everything: on other machines, only if that was so before, or if the settings demand it.
 *
 * @throws PoolError `usage` when a new service would be open to other machines
 */
export async function openToCallers(config: Config, { log, tokens, useCase, isNew }: Callers): Promise<void> {
  const { adminToken, host, isLocal, insecureNoAuth, oidc, readsOnly } = config;
  if (tokens.isEmpty && adminToken !== undefined && !readsOnly) {
    const scope = { actor: 'ippool', requestId: 'start' };
    await useCase.add(scope, { name: 'admin', role: 'admin', digest: digestOf(adminToken) }).catch((error: unknown) => {
      if (isNew) throw error;
      log.warn({ err: error }, 'the token of --admin-token-file is not created yet: start this node again later');
    });
  }
  if (tokens.isEmpty && oidc) {
    log.warn(
      'only people who sign in can use this service, because there is no token: for hooks, set --admin-token-file',
    );
  }
  if (!tokens.isEmpty || isLocal || oidc) return;
  const danger = `everybody who can connect to ${host} may change everything, because there is no token`;
  if (isNew && !insecureNoAuth) {
    const remedy = 'set --admin-token-file, or --host 127.0.0.1 and run: ippool token create NAME --role admin';
    throw new PoolError('usage', `${danger}: ${remedy}. --insecure-no-auth accepts it`, { field: '--host' });
  }
  log.warn(`${danger}. Run: ippool token create NAME --role admin`);
}
