import { join } from 'node:path';
import { serviceUrlOf } from '../../../base/net/listen-host.ts';
import type { TokenRequest } from '../../../api/schemas/tokens.ts';
import { ApiError, Client } from '../../../client/client.ts';
import { nodeFetch } from '../../../client/node-fetch.ts';
import { setIn } from '../../../config/environment.ts';
import { newSecret } from '../../../base/process/secret.ts';
import { servedCertificate } from '../../doctor/certificates.ts';
import { readTextIfExists, SETTINGS_FOLDER, writeSetupFile } from '../files.ts';
import { ifPermitted } from '../service.ts';
import { setupRefusal, type SetupStep } from '../steps.ts';
import { autoCaOf, ENDPOINT_TIMEOUT_MS, isThisService, PUBLIC_CA_PATH } from './endpoint.ts';
import { rootLogin } from './root-login.ts';
import type { ServiceSettings } from './settings.ts';

export const ADMIN_TOKEN_PATH = join(SETTINGS_FOLDER, 'admin.token');
const SECRET = /^[\w~+/=-]{32,256}$/;

type Connect = (token?: string) => Client;

/** An administrator's connection to the service, which is valid until setup restarts the service. */
export class Admin {
  readonly secret: string;
  /** The names of the tokens that existed when the plan was made. */
  readonly tokens: readonly string[];
  readonly #connect: Connect;

  private constructor(connect: Connect, tokens: readonly string[], secret?: string) {
    const saved = savedSecretIn(ADMIN_TOKEN_PATH);
    this.#connect = connect;
    this.tokens = tokens;
    this.secret = secret ?? saved ?? newSecret();
  }

  /** Returns a stand-in for a dry run, which does not start the service and assumes that it has no tokens. */
  static ofStoppedService({ host, users }: ServiceSettings): Admin {
    return new Admin((token) => new Client({ server: serviceUrlOf('http', host, users.port), token }), []);
  }

  /** @throws PoolError if the service requires a token and no admin token is at hand; Unreachable */
  static async connect(settings: ServiceSettings, env: NodeJS.ProcessEnv): Promise<Admin> {
    const connect = await connectorOf(settings);
    if (await ifPermitted(connect().tokens.list())) return new Admin(connect, []);
    const { port, adminToken } = settings.users;
    const login = rootLogin(env);
    const saved = login && (await isThisService(login.server, port)) ? login.token : undefined;
    for (const secret of new Set([saved, savedSecretIn(ADMIN_TOKEN_PATH), setIn(env, 'IPPOOL_TOKEN'), adminToken])) {
      const tokens = SECRET.test(secret ?? '') && (await ifPermitted(connect(secret).tokens.list()));
      if (tokens) {
        return new Admin(
          connect,
          tokens.map(({ name }) => name),
          secret,
        );
      }
    }
    throw setupRefusal(
      `The service requires a token, and neither IPPOOL_TOKEN nor ${ADMIN_TOKEN_PATH} has a valid admin token. Set IPPOOL_TOKEN to one`,
    );
  }

  /** A client with the admin token. It works only after {@link firstTokenSteps} have run. */
  get client(): Client {
    return this.#connect(this.secret);
  }

  /** @param own the name of this host, which is ignored because setup reconnects it @throws PoolError if another host is online */
  async requireNoOtherHosts(own: string | undefined, remedy: string): Promise<void> {
    const hosts = await (this.tokens.length > 0 ? this.client : this.#connect()).hosts.list();
    const names = hosts.filter(({ name, status }) => status === 'online' && name !== own).map(({ name }) => name);
    if (names.length > 0) {
      throw setupRefusal(
        `These hosts would lose their connection, and could not start new VMs: ${names.join(', ')}. ${remedy}`,
      );
    }
  }

  firstTokenSteps(): SetupStep[] {
    const run = () => {
      writeSetupFile(ADMIN_TOKEN_PATH, `${this.secret}\n`, 0o600);
      return this.#connect().tokens.create({ name: 'admin', role: 'admin', secret: this.secret });
    };
    return this.tokens.length > 0 ? [] : [{ text: `Create the token admin in ${ADMIN_TOKEN_PATH}`, run }];
  }

  /** Saves the secret first, so that no failure leaves a token whose secret is lost. */
  async createToken(request: TokenRequest, save: (secret: string) => void): Promise<void> {
    const secret = newSecret();
    save(secret);
    await this.client.tokens.create({ ...request, secret });
  }

  /** Whether a secret belongs to a token of any role. */
  async accepts(secret = ''): Promise<boolean> {
    if (this.tokens.length === 0 || !SECRET.test(secret)) return false;
    try {
      await this.#connect(secret).networks.list();
      return true;
    } catch (error) {
      if (error instanceof ApiError && [401, 403].includes(error.status)) return error.status === 403;
      throw error;
    }
  }
}

export function savedSecretIn(path: string): string | undefined {
  return SECRET.exec(readTextIfExists(path)?.trim() ?? '')?.[0];
}

/**
 * Returns a function that connects to the running service. It also trusts the former CA, because the user may have changed the
 * certificate's settings since the service started.
 */
async function connectorOf(settings: ServiceSettings): Promise<Connect> {
  const { host, users } = settings;
  const hasTls = (await servedCertificate(serviceUrlOf('https', host, users.port), ENDPOINT_TIMEOUT_MS)) !== undefined;
  const current = users.tls?.current.cert ?? autoCaOf(settings.configWith(settings.tlsVariables([])));
  const ca = [current, readTextIfExists(PUBLIC_CA_PATH)].filter((pem) => pem !== undefined);
  const tls = { ca, allowPartialTrustChain: true, checkServerIdentity: () => undefined };
  const server = serviceUrlOf(hasTls ? 'https' : 'http', host, users.port);
  return (token) =>
    new Client({
      server,
      token,
      actor: 'root',
      fetch: nodeFetch(undefined, tls),
      timeout: ENDPOINT_TIMEOUT_MS,
    });
}
