import { existsSync } from 'node:fs';
import { setIn } from '../../../config/environment.ts';
import type { Context } from '../../command.ts';
import { isSameServer } from '../../connect/login.ts';
import { Input } from '../../parse/input.ts';
import { readRecord } from '../record.ts';
import { ADMIN_TOKEN_PATH, secretIn } from './admin.ts';
import { PUBLIC_CA_PATH } from './endpoint.ts';
import { readAgent } from './local-agent.ts';
import { rootLogin } from './root-login.ts';

/** After `ippool setup server`, a hypervisor's setup uses this machine's service even without a login, unless it names another one. */
export function withOwnServer(context: Context): Context {
  const { input, env } = context;
  const { port, ...flags } = input.flags;
  const url = readRecord().server?.url;
  if (url === undefined || (flags.join ?? flags['join-file']) !== undefined) return context;
  const named = flags.server ?? setIn(env, 'IPPOOL_SERVER') ?? readAgent()?.server ?? url;
  if (!isSameServer(String(named), url) || (port !== undefined && port !== new URL(url).port)) return context;
  const login = rootLogin(env);
  const token = login && isSameServer(login.server, url) ? login.token : secretIn(ADMIN_TOKEN_PATH);
  const variables = {
    IPPOOL_SERVER: url,
    IPPOOL_CACERT: setIn(env, 'IPPOOL_CACERT') ?? (existsSync(PUBLIC_CA_PATH) ? PUBLIC_CA_PATH : undefined),
    IPPOOL_TOKEN: setIn(env, 'IPPOOL_TOKEN') ?? token,
  };
  return { ...context, input: new Input(flags, input.operands), env: { ...env, ...variables } };
}
