// Channel binding ties the login to the server's certificate, so that nobody in between can relay it. The driver uses it if the server
// offers it, but ignores libpq's parameter, and accepts any other kind of login too.
import type { Connection } from 'pg';
import { setIn } from '../../../config/environment.ts';
import { postgresParametersOf } from '../../../config/postgres-url.ts';

/** The code is that of a refusal by pg_hba.conf, so the modes `prefer` and `allow` also try their other kind of connection. */
const UNBOUND = {
  message: 'channel binding is required, but the server did not use it: log in over TLS with scram-sha-256',
  code: '28000',
} as const;

/** A misspelled mode counts as `require`, so that it never weakens the login. */
export function requiresChannelBinding(url: string, env: NodeJS.ProcessEnv): boolean {
  const given = postgresParametersOf(url).get('channel_binding');
  const mode = given ?? setIn(env, 'PGCHANNELBINDING') ?? 'prefer';
  return mode !== 'prefer' && mode !== 'disable';
}

/**
 * Refuses every other kind of login. Call it before connecting, so that these listeners run before the driver sends a password.
 *
 * @param refuse must close the connection at once
 */
export function enforceChannelBinding(connection: Connection, refuse: (reason: typeof UNBOUND) => void): void {
  const refuseUnbound = () => refuse(UNBOUND);
  connection.on('authenticationCleartextPassword', refuseUnbound);
  connection.on('authenticationMD5Password', refuseUnbound);
  connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
    if (!mechanisms.includes('SCRAM-SHA-256-PLUS')) refuseUnbound();
  });

  // A server may also skip the login, or its last step, in which the driver checks the server's proof.
  connection.on('readyForQuery', refuseUnbound);
  connection.on('authenticationSASLFinal', () => connection.off('readyForQuery', refuseUnbound));
}
