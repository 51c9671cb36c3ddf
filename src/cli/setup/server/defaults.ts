import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CA_CERTIFICATE } from '../../../config/auto-tls.ts';
import { setIn } from '../../../config/environment.ts';
import type { Context } from '../../command.ts';
import { isSameServer } from '../../connect/login.ts';
import { readText } from '../../input/file.ts';
import { Input } from '../../parse/input.ts';
import { readTextIfExists } from '../files.ts';
import { serviceUnit, tlsConfigOf } from '../local-service.ts';
import { Programs } from '../programs.ts';
import { readRecord } from '../record.ts';
import { environmentOf } from '../service-data.ts';
import { ADMIN_TOKEN_PATH, savedSecretIn } from './admin.ts';
import { PUBLIC_CA_PATH, serviceEndpointOf } from './endpoint.ts';
import { readAgent } from './local-agent.ts';
import { rootLogin } from './root-login.ts';

interface OwnServer {
  readonly url: string;
  readonly caFile: string | undefined;
}

/**
 * If this machine's service has TLS, adds its URL, CA, and admin token to the context, so that a hypervisor's setup can use it without a
 * login. The context is unchanged if it names another service.
 */
export async function withOwnServer(context: Context): Promise<Context> {
  const { input, env } = context;
  const { port, ...flags } = input.flags;
  if ((flags.join ?? flags['join-file']) !== undefined) return context;
  const own = recordedServer() ?? (await configuredServer(context));
  if (!own) return context;
  const { url, caFile } = own;
  const named = flags.server ?? setIn(env, 'IPPOOL_SERVER') ?? readAgent()?.server ?? url;
  if (!isSameServer(String(named), url) || (port !== undefined && port !== new URL(url).port)) return context;
  const login = rootLogin(env);
  const token = login && isSameServer(login.server, url) ? login.token : savedSecretIn(ADMIN_TOKEN_PATH);
  const variables = {
    IPPOOL_SERVER: url,
    IPPOOL_CACERT: setIn(env, 'IPPOOL_CACERT') ?? caFile,
    IPPOOL_TOKEN: setIn(env, 'IPPOOL_TOKEN') ?? token,
  };
  return { ...context, input: new Input(flags, input.operands), env: { ...env, ...variables } };
}

/** The service of `ippool setup server`. */
function recordedServer(): OwnServer | undefined {
  const url = readRecord().server?.url;
  return url === undefined ? undefined : { url, caFile: existsSync(PUBLIC_CA_PATH) ? PUBLIC_CA_PATH : undefined };
}

/** Finds a local service whose TLS was turned on by hand, unless another setting names a service. @throws PoolError if its CA is unknown */
async function configuredServer({ input, env }: Context): Promise<OwnServer | undefined> {
  const isNamed = (input.flags.server ?? setIn(env, 'IPPOOL_SERVER') ?? readAgent() ?? rootLogin(env)) !== undefined;
  const unit = serviceUnit(new Programs(env));
  const config = isNamed || input.on('undo') ? undefined : tlsConfigOf(unit);
  if (!config) return undefined;
  const given = input.text('cacert') ?? setIn(env, 'IPPOOL_CACERT');
  const { url, ca } = await serviceEndpointOf(config, given && readText(given, '--cacert'));
  if (ca() === undefined) return { url, caFile: undefined };
  if (ca() === readTextIfExists(PUBLIC_CA_PATH)) return { url, caFile: PUBLIC_CA_PATH };
  return {
    url,
    caFile: config.autoTls ? join(config.autoTls.dir, CA_CERTIFICATE) : environmentOf(unit).IPPOOL_TLS_CERT,
  };
}
