import { knownServers } from '../../features/hypervisors/agent/nodes.ts';
import { serversOf } from '../../features/hypervisors/agent/settings.ts';
import { isSameServer } from '../connect/login.ts';
import { readTextIfExists } from './files.ts';
import { readAgent } from './server/local-agent.ts';
import { loginStep, rootLogin } from './server/root-login.ts';
import type { Service } from './service.ts';
import type { SetupStep } from './steps.ts';

/**
 * Returns the steps that move root's login to the agent's new URL, if that URL leads to the same service. The service counts as the same if
 * it has the login's CA.
 */
export function movedLoginSteps({ settings, ca, join }: Service, env: NodeJS.ProcessEnv): SetupStep[] {
  const former = readAgent();
  const login = rootLogin(env);
  const urls = serversOf(settings);
  const [url] = urls;
  if (join || !former || login?.ca === undefined || login.cert_file !== undefined || !url?.startsWith('https:')) {
    return [];
  }
  const isLogin = (each: string) => isSameServer(each, login.server);
  const isNewUrl = !serversOf(former).includes(url);
  const isLeft = [...serversOf(former), ...knownServers(former)].some(isLogin) && !urls.some(isLogin);
  const hasSameCa = login.ca.trim() === (ca ?? readTextIfExists(settings.ca_file ?? ''))?.trim();
  return isNewUrl && isLeft && hasSameCa ? [loginStep({ url, ca: () => login.ca }, login.token, env)] : [];
}
