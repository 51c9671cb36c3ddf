// https://docs.openstack.org/api-ref/identity/v3/
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import * as Type from 'typebox';
import type { Static } from 'typebox';
import { Check } from 'typebox/schema';
import { ProviderError } from '../../../../base/provider-error.ts';
import { type Explanation, type JsonRequest, requestJson } from '../json-request.ts';
import type { ProviderContext } from '../provider.ts';
import { withShape } from '../shape.ts';
import type { Receipt } from '../writer.ts';
import { readCredentials } from './credentials.ts';

const Named = Type.Object({ id: Type.String(), name: Type.String() });
const Endpoint = Type.Object({
  interface: Type.String(),
  region_id: Type.Union([Type.String(), Type.Null()]),
  url: Type.String(),
});
const TokenResponse = Type.Object({
  token: Type.Object({
    issued_at: Type.String(),
    expires_at: Type.String(),
    user: Named,
    project: Named,
    roles: Type.Array(Named),
    catalog: Type.Array(Type.Object({ type: Type.String(), endpoints: Type.Array(Endpoint) })),
  }),
});
const Refusal = Type.Object({ NeutronError: Type.Object({ message: Type.String() }) });
const Projects = Type.Object({
  projects: Type.Array(Type.Object({ ...Named.properties, enabled: Type.Optional(Type.Unknown()) })),
  links: Type.Optional(Type.Object({ next: Type.Optional(Type.Union([Type.String(), Type.Null()])) })),
});

export type NeutronProject = Static<typeof Named>;

/** The user, permissions, and endpoints that come with a token for one project. */
export interface KeystoneSession {
  readonly user: string;
  readonly project: NeutronProject;
  /** Whether the token may read all projects. */
  readonly isAdmin: boolean;
  /** Whether the credentials can get tokens for other projects, which is true of a password. */
  readonly canRescope: boolean;
  readonly keystoneUrl: string;
  /** Neutron's URLs by region. The key is empty for an endpoint without a region. */
  readonly neutronUrls: ReadonlyMap<string, string>;
  /** The value of OS_REGION_NAME. */
  readonly region: string | undefined;
}

interface Token {
  readonly session: KeystoneSession;
  readonly request: Pick<JsonRequest, 'headers' | 'ca' | 'environment'>;
  /** When to renew the token, in milliseconds since 1970 by the local clock. */
  readonly renewAt: number;
}

export interface Get {
  readonly operation: string;
  readonly url: string;
  /** The ID of the project whose token to send. The default is the credentials' own project. */
  readonly scope?: string | undefined;
  readonly signal: AbortSignal;
}

/** A request that changes something. */
export interface NeutronChange extends Omit<Get, 'operation'> {
  readonly method: 'POST' | 'PUT' | 'DELETE';
  readonly body?: object | undefined;
}

/** Without a limit, Keystone stops at its `max_db_limit` of 1,000 projects, and sends no link to the next page. */
const PAGE_SIZE = 500;
/** A token is replaced after this share of its lifetime. */
const RENEW_AFTER = 0.8;

/** Gets tokens, keeps them while they are valid, and sends them with requests. */
export class Keystone {
  readonly #secret: string | undefined;
  readonly #context: ProviderContext;
  /** The cached tokens by project ID. The key undefined stands for the credentials' own project. */
  readonly #tokens = new Map<string | undefined, Token>();

  /** @param secret the name of the secret with an openrc file, or undefined to read the variables from the environment */
  constructor(secret: string | undefined, context: ProviderContext) {
    this.#secret = secret;
    this.#context = context;
  }

  /** Returns the session for the credentials' own project. */
  async session(signal: AbortSignal): Promise<KeystoneSession> {
    return (await this.#token(undefined, signal)).session;
  }

  /** Returns the projects that the credentials may read completely. */
  async projects(signal: AbortSignal): Promise<readonly NeutronProject[]> {
    const { isAdmin, canRescope, project, keystoneUrl } = await this.session(signal);
    if (!isAdmin && !canRescope) return [project];
    const read = async (path: string) =>
      withShape(Projects, await this.get({ operation: 'projects', url: keystoneUrl + path, signal }), 'Keystone');
    // Skip disabled projects, because Keystone issues no token for them. An administrator needs no such token, and lists them too, because
    // their ports keep their addresses.
    if (!isAdmin) return (await read('/auth/projects')).projects.filter(({ enabled }) => enabled !== false);
    const all: NeutronProject[] = [];
    // Take only the marker from the link to the next page. Behind a proxy, the link often names another host or scheme.
    for (let marker: string | null = ''; marker !== null;) {
      const query: URLSearchParams = new URLSearchParams({ limit: String(PAGE_SIZE), ...(marker && { marker }) });
      const { projects, links } = await read(`/projects?${query.toString()}`);
      all.push(...projects);
      const next: string | null = new URLSearchParams(links?.next?.split('?')[1]).get('marker');
      marker = next === marker ? null : next;
    }
    return all;
  }

  /**
   * Sends a GET request and returns the body. If the token is rejected, as after a rotation of Keystone's keys, retries once with a new
   * one.
   */
  async get({ operation, url, scope, signal }: Get): Promise<unknown> {
    for (let isReplaced = false; ; isReplaced = true) {
      const token = await this.#token(scope, signal);
      const explain = (status: number) => {
        if (status === 401) this.#tokens.delete(scope);
        return undefined;
      };
      try {
        const send = (attempt: AbortSignal) => requestJson(url, { ...token.request, explain, signal: attempt });
        return (await this.#context.call(operation, signal, send)).body;
      } catch (error) {
        if (isReplaced || this.#tokens.get(scope) === token) throw error;
      }
    }
  }

  /**
   * Sends a change to Neutron, without retries. If the token is rejected, it is discarded and the error is `throttled`: the request had no
   * effect, and the next attempt gets a new token.
   */
  async send({ url, scope, ...change }: NeutronChange): Promise<Receipt> {
    const token = await this.#token(scope, change.signal);
    const explain = (status: number, body: unknown, { headers }: IncomingMessage): Explanation => {
      if (status !== 401) {
        return { ...receiptOf(headers), message: Check(Refusal, body) ? body.NeutronError.message : undefined };
      }
      this.#tokens.delete(scope);
      return {
        ...receiptOf(headers),
        failure: 'throttled',
        message: 'the token has expired, or its access rules do not allow this call',
      };
    };
    return receiptOf((await requestJson(url, { ...token.request, ...change, explain })).headers);
  }

  async #token(scope: string | undefined, signal: AbortSignal): Promise<Token> {
    const known = this.#tokens.get(scope);
    if (known && this.#context.now() < known.renewAt) return known;
    const token = await this.#authenticate(scope, signal);
    this.#tokens.set(scope, token);
    return token;
  }

  async #authenticate(id: string | undefined, signal: AbortSignal): Promise<Token> {
    const { url, identity, scope, ca, region, interface: wanted } = await readCredentials(this.#secret, this.#context);
    const { environment } = this.#context;
    const body = { auth: { identity, scope: id === undefined ? scope : { project: { id } } } };
    const response = await this.#context.call('tokens', signal, (attempt) =>
      requestJson(`${url}/auth/tokens`, { body, ca, environment, explain: explainRefusal, signal: attempt }),
    );
    const { issued_at, expires_at, user, project, roles, catalog } = withShape(
      TokenResponse,
      response.body,
      'Keystone',
    ).token;

    const endpoints = catalog.flatMap((each) => (each.type === 'network' ? each.endpoints : []));
    const neutronUrls = new Map(
      endpoints.flatMap((each) => (each.interface === wanted ? [[each.region_id ?? '', each.url]] : [])),
    );
    if (neutronUrls.size === 0) {
      throw new ProviderError(
        'denied',
        `The catalog has no ${wanted} endpoint of the type network: check OS_INTERFACE`,
      );
    }

    const isAdmin = roles.some(({ name }) => name.toLowerCase() === 'admin');
    return {
      session: {
        user: user.name,
        project,
        isAdmin,
        canRescope: scope !== undefined,
        keystoneUrl: url,
        neutronUrls,
        region,
      },
      request: { headers: { 'x-auth-token': String(response.headers['x-subject-token']) }, ca, environment },
      // Only the lifetime is taken from Keystone, whose clock may differ.
      renewAt: this.#context.now() + (Date.parse(expires_at) - Date.parse(issued_at)) * RENEW_AFTER,
    };
  }
}

function receiptOf(headers: IncomingHttpHeaders): Receipt {
  return { requestId: headers['x-openstack-request-id']?.toString() };
}

/** Keystone responds with 404 to an unknown application credential, so that status also means `denied`. */
function explainRefusal(status: number): Explanation | undefined {
  if (status !== 401 && status !== 404) return undefined;
  return { failure: 'denied', message: 'check OS_AUTH_URL, the credentials, and that they have a role in the project' };
}
