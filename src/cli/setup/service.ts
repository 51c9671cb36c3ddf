import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { readyNodes } from '../../features/hypervisors/agent/failover.ts';
import { forgetNodes, knownServers } from '../../features/hypervisors/agent/nodes.ts';
import {
  type AgentSettings,
  DEFAULT_SETTINGS_FILE,
  problemOfNodes,
  readSettings,
  serversOf,
  splitServers,
  withDefaults,
} from '../../features/hypervisors/agent/settings.ts';
import { ApiError, Client, type Network, Unreachable } from '../../client/client.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import { setIn, variableOf } from '../../config/environment.ts';
import { clientTls } from '../connect/client-tls.ts';
import { givenTokenOf, isLocalServer, targetOf } from '../connect/target.ts';
import { readText } from '../input/file.ts';
import { defined, flagError, type Input } from '../parse/input.ts';
import { SETTINGS_FOLDER } from './files.ts';
import type { HostJoin } from './join/join.ts';
import type { SetupStep } from './steps.ts';

export const TOKEN_PATH = join(SETTINGS_FOLDER, 'agent.token');
export const CA_PATH = join(SETTINGS_FOLDER, 'agent-ca.pem');
const TIMEOUT_MS = 30_000;

/** The ippool service, as the agent of this host will reach it. */
export class Service {
  /** The agent's current settings, with the changes from the flags. */
  readonly settings: AgentSettings;
  /** The CA certificate to write to {@link CA_PATH}, if a new one is given. */
  readonly ca: string | undefined;
  /** The secret of `--token-file`. */
  readonly hostSecret: string | undefined;
  /** The port that the user has chosen for a service on this host. */
  readonly port: number | undefined;
  /** Set when joining with a secret, which then determines the servers, the CA, the name of this host, and the token. */
  readonly join: HostJoin | undefined;
  /** Whether the user has named a server that the agent has dropped, because it was no longer a node. */
  readonly #namesFormerNode: boolean;
  #token: string | undefined;
  /** `refused` once the service has rejected the token of the user's login, as after the restore of an older backup. */
  #login: 'unused' | 'used' | 'refused';
  #options: ConstructorParameters<typeof Client>[0];

  /** @throws PoolError `usage` */
  constructor(input: Input, env: NodeJS.ProcessEnv, joining?: HostJoin) {
    this.join = joining;
    const former = existsSync(DEFAULT_SETTINGS_FILE) ? readSettings() : undefined;
    this.port = input.whole('port', 1024, 65_535);
    if (this.port !== undefined && input.flags.server !== undefined) {
      throw flagError('port', 'cannot be combined with --server');
    }

    const named =
      (this.port && `127.0.0.1:${this.port}`) ?? input.flags.server ?? setIn(env, 'IPPOOL_SERVER') ?? former?.server;
    const texts = joining?.location.servers ?? [named ?? []].flat().map(String).flatMap(splitServers);
    const targetAt = (server: string | undefined) => targetOf(defined({ ...input.flags, server }), env);
    const { server, token, actor, login } = targetAt(texts[0]);
    const nodes = texts.length > 1 ? texts.map((text) => targetAt(text).server) : undefined;
    const problem = nodes && problemOfNodes(nodes);
    if (problem !== undefined) throw flagError('server', problem);

    const [cacert, cert, key] = ['cacert', 'cert', 'key'].map((name) => {
      const path = input.text(name) ?? setIn(env, variableOf(name));
      return path && resolve(path);
    });
    const host = joining?.host ?? input.text('host');
    if (host !== undefined && !/^[!-~]{1,255}$/.test(host)) {
      throw flagError('host', 'must be 1 to 255 printable ASCII characters without spaces');
    }
    if (former && host !== undefined && host !== former.host) {
      throw flagError('host', `cannot change from ${former.host}, which holds the VMs: undo the setup first`);
    }

    // If the agent already has a CA for this service, keep it, because the CA in the login may be older.
    const hasCa = former?.ca_file !== undefined && serversOf(former).includes(server);
    if (joining) this.ca = joining.location.ca;
    else this.ca = cacert === undefined ? (hasCa ? undefined : login?.ca) : readText(cacert, '--cacert');
    const changes = defined({
      server: nodes ?? server,
      host,
      ca_file: this.ca === undefined ? undefined : CA_PATH,
      cert_file: cert,
      key_file: key,
    });

    const { ca_file: _, ...withoutCa } = former ?? withDefaults({ bindings: [] });
    this.settings = { ...(former && (!joining || this.ca !== undefined) ? former : withoutCa), ...changes };
    const known = knownServers(this.settings);
    const isNamed = joining !== undefined || input.flags.server !== undefined;
    this.#namesFormerNode = isNamed && serversOf(this.settings).some((url) => !known.includes(url));

    const { ca_file, cert_file, key_file } = this.settings;
    const files = { cacert: this.ca === undefined ? ca_file : cacert, cert: cert_file, key: key_file };
    const tls = joining?.tls ?? clientTls(defined({ server, ...files }), {}, login);
    const fetch = server.startsWith('unix:') ? undefined : nodeFetch(undefined, tls);
    this.#options = { server, actor, fetch, timeout: TIMEOUT_MS };

    this.hostSecret = secretIn(input.text('token-file'));
    const givenToken = givenTokenOf(input.flags, env);
    this.#token = givenToken ?? this.hostSecret ?? token ?? this.storedSecret;
    this.#login = token !== undefined && (joining ?? givenToken ?? this.hostSecret) === undefined ? 'used' : 'unused';
  }

  get isLoginRefused(): boolean {
    return this.#login === 'refused';
  }

  /** A client with the join's current secret, or else the token that the user has passed or logged in with, or else the agent's token. */
  get client(): Client {
    return this.clientWith(this.join?.token ?? this.#token);
  }

  /**
   * Chooses the node for all further requests, because setup's requests, unlike an agent's, cannot be retried on another node.
   *
   * @returns the nodes that are not ready
   */
  async chooseNode(): Promise<string[]> {
    const { server, fetch } = this.#options;
    const nodes = this.#namesFormerNode ? serversOf(this.settings) : knownServers(this.settings);
    const ready = nodes.length > 1 && fetch ? await readyNodes(nodes, fetch) : nodes;
    this.#options = { ...this.#options, server: ready[0] ?? nodes[0] ?? server };
    return nodes.filter((node) => !ready.includes(node));
  }

  /** Returns the step that makes the agent use the servers that the user has named, instead of the nodes that it has learned. */
  nodeSteps(): SetupStep[] {
    const text = 'Forget the nodes that the agent has learned';
    return this.#namesFormerNode ? [{ text, run: () => forgetNodes(this.settings) }] : [];
  }

  get storedSecret(): string | undefined {
    const path = this.settings.token_file ?? TOKEN_PATH;
    return existsSync(path) ? readText(path, 'token_file').trim() : undefined;
  }

  /** Whether the service runs on another host, and so probably serves several hypervisors. */
  get isRemote(): boolean {
    return !serversOf(this.settings).every(isLocalServer);
  }

  clientWith(token: string | undefined): Client {
    return new Client({ ...this.#options, token });
  }

  /**
   * Lists the networks that the user can see. If no ippool responds, it returns the error instead of throwing it. If the service does not
   * know the user's login, this and all further requests use the agent's token.
   */
  async networks(): Promise<Network[] | Unreachable> {
    try {
      const networks: unknown = await this.client.networks.list();
      return Array.isArray(networks)
        ? (networks as Network[])
        : new Unreachable(this.client.server, 'another web server answers there');
    } catch (error) {
      if (error instanceof Unreachable) return error;
      if (error instanceof ApiError && error.status === 401 && this.#login === 'used' && this.storedSecret) {
        this.#login = 'refused';
        this.#token = this.storedSecret;
        return this.networks();
      }
      if (error instanceof ApiError && error.code === 'unknown') {
        return new Unreachable(this.client.server, `another web server answers there, with the status ${error.status}`);
      }
      throw error;
    }
  }
}

/** @returns undefined if the service refuses the call for its token */
export async function ifPermitted<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (error instanceof ApiError && (error.status === 401 || error.status === 403)) return undefined;
    throw error;
  }
}

function secretIn(file: string | undefined): string | undefined {
  const secret = file && readText(file, '--token-file').trim();
  if (secret === undefined || /^[!-~]+$/.test(secret)) return secret;
  throw flagError('token-file', 'must contain only the secret of a token');
}
