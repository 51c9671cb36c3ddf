import { statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { isSameServer, type LoginDetails, readLogin, removeLogin, saveLogin } from '../../connect/login.ts';
import type { SetupStep } from '../steps.ts';
import type { ServiceEndpoint } from './endpoint.ts';

/** A damaged login counts as none, because setup replaces it. */
export function rootLogin(env: NodeJS.ProcessEnv): LoginDetails | undefined {
  try {
    return readLogin(rootEnvironment(env));
  } catch {
    return undefined;
  }
}

export function isLoggedIn({ url, ca }: ServiceEndpoint, token: string, env: NodeJS.ProcessEnv): boolean {
  const login = rootLogin(env);
  return login !== undefined && isSameServer(login.server, url) && login.token === token && login.ca === ca();
}

export function loginStep({ url, ca }: ServiceEndpoint, token: string | undefined, env: NodeJS.ProcessEnv): SetupStep {
  const former = rootLogin(env)?.server ?? url;
  return {
    text: `Log root in to ${url}${isSameServer(former, url) ? '' : ` instead of ${former}`}`,
    run: () => saveLogin({ server: url, token, ca: ca() }, rootEnvironment(env)),
  };
}

export function logoutStep(env: NodeJS.ProcessEnv): SetupStep {
  return { text: 'Log root out', run: () => removeLogin(rootEnvironment(env)) };
}

/** Returns an environment with root's HOME. Under `sudo -E`, HOME is another user's folder, and under cloud-init, it is not set. */
function rootEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const isRoots = statSync(env.HOME ?? '', { throwIfNoEntry: false })?.uid === 0;
  return isRoots ? env : { HOME: userInfo().homedir };
}
