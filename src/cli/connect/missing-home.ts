import { userInfo } from 'node:os';
import { ApiError, Unreachable } from '../../client/errors.ts';
import type { Raw } from '../../config/setting-values.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { loginPath } from './login.ts';
import { targetOf } from './target.ts';

/**
 * Explains a connection or authentication failure if the user has a login that was not found because HOME is unset, as it is under systemd
 * and cloud-init.
 */
export function missingHomeCause(error: unknown, flags: Raw, env: NodeJS.ProcessEnv): string | undefined {
  const isRefused =
    error instanceof ApiError && (error.code === 'unauthorized' || error.details.reason === 'tls_required');
  if (!(isRefused || error instanceof Unreachable) || loginPath(env) !== undefined) return undefined;
  try {
    const { homedir, username } = userInfo();
    const { login } = targetOf(flags, { ...env, HOME: homedir });
    const remedy = `set HOME=${shellWord(homedir)}, or User=${username} in a systemd unit`;
    return login && `HOME is not set, so the login in ${login.path} was not used: ${remedy}`;
  } catch {
    return undefined; // the user has no entry in the user database, or the login is damaged
  }
}
