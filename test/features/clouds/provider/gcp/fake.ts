import { generateKeyPairSync, verify } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { without } from '../environment.ts';
import type { Reply } from '../fake-server.ts';
import { FakeSubnetworks } from './fake-subnetworks.ts';
import { compute, error, json } from './fake-wire.ts';
import { Protocol, type Route } from './protocol.ts';

export const EMAIL = 'ippool@host-net.iam.gserviceaccount.com';
/** What the metadata server gives out; with `.write` behind it for a scope that allows changes. */
export const TOKEN = 'ya29.fake-token';
export const SUBSCRIPTION = 'projects/host-net/subscriptions/ippool';

/** The variables that lead Google's library and gcloud to the fake and nowhere else. */
export function gcpEnvironment(url: string): Record<string, string | undefined> {
  const { host } = new URL(url);
  return {
    ...without(/^(GOOGLE_|GCE_|GCLOUD_|CLOUDSDK_(?!PYTHON)|METADATA_|https?_proxy$)/i),
    CLOUDSDK_API_ENDPOINT_OVERRIDES_COMPUTE: `${url}/compute/v1/`,
    CLOUDSDK_API_ENDPOINT_OVERRIDES_PUBSUB: `${url}/`,
    CLOUDSDK_CONFIG: '/nonexistent',
    GCE_METADATA_HOST: host,
    METADATA_SERVER_DETECTION: 'assume-present',
  };
}

export interface Call {
  /** What a role must have for it, such as `compute.networks.list`. */
  readonly permission: string;
  /** Below `projects/`. */
  readonly path: string;
  /** Whether the scope of its token allows changes. */
  readonly canWrite: boolean;
}

/** Where a permission is not named after its method. https://cloud.google.com/compute/docs/access/iam-permissions */
const VERBS: Readonly<Record<string, string>> = { Insert: 'create', Patch: 'update', Wait: 'get' };
const WRITING_SCOPE = /\/auth\/(compute|cloud-platform)(?![.\w-])/;

const pubsub = new Protocol('@google-cloud/pubsub-api', 'google.pubsub.v1');
const keys = generateKeyPairSync('rsa', { modulusLength: 2048 });

/** The file of a key that the fake accepts. */
export const KEY_FILE = {
  type: 'service_account',
  client_email: EMAIL,
  private_key_id: 'key-1',
  private_key: keys.privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
} as const;

/**
 * A fake of the lists of Compute Engine, of its changes of subnetworks, of pulling from Pub/Sub, and of the metadata server. It
 * knows only the routes, parameters, and fields in Google's protocol files: for others it responds with an error, and it refuses
 * to store them.
 */
export class FakeGoogle {
  /** Those that exist. */
  projects: string[] = [];
  /** No page is longer, whatever a request asks for. */
  pageSize = 500;
  /** The data of the messages in {@link SUBSCRIPTION}. They are delivered until they are acknowledged. */
  messages: string[] = [];
  /** Called for each request with a valid token. `cut` breaks off the response, and `silent` sends none. */
  intercept: (call: Call) => 'throttled' | 'transient' | 'denied' | 'cut' | 'silent' | Reply | undefined = () =>
    undefined;
  readonly #lists = new Map<string, readonly object[]>();
  readonly subnetworks = new FakeSubnetworks(this.#lists);

  /** Replaces a list. @param path below `projects/`, such as `shop/global/networks` */
  set(path: string, items: readonly object[]): void {
    const route = compute.findRoute('GET', `/compute/v1/projects/${path}`);
    if (route?.method !== 'List') throw new Error(`Compute Engine has no list ${path}`);
    compute.assertIs(route.responseType, { items });
    this.#lists.set(path, items);
  }

  readonly respond = (request: IncomingMessage, body: string): Reply | Promise<Reply> => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://fake');
    if (pathname.startsWith('/computeMetadata/')) return metadata(pathname, searchParams);
    const api = pathname.startsWith('/compute/') ? compute : pubsub;
    const route = api.findRoute(request.method ?? '', pathname);
    if (!route) return { status: 404, headers: { 'content-type': 'text/html' }, body: 'Not Found' };
    const access = accessOf(request.headers.authorization);
    if (!access) return error(401, 'authError', 'Invalid Credentials');

    const path = pathname.replace(/^.*?\/projects\//, '');
    const permission =
      api === compute
        ? `compute.${small(route.service)}.${VERBS[route.method] ?? small(route.method)}`
        : 'pubsub.subscriptions.consume';
    const canWrite = access === 'write';
    if (!canWrite && ['Insert', 'Patch', 'Delete'].includes(route.method)) {
      return error(403, 'insufficientPermissions', 'Request had insufficient authentication scopes.');
    }
    const fault = this.intercept({ permission, path, canWrite });
    if (typeof fault === 'object') return fault;
    if (fault === 'silent') return new Promise(() => undefined);
    if (fault === 'throttled') return error(403, 'rateLimitExceeded', 'Quota exceeded for quota metric Read requests');
    if (fault === 'transient') return error(503, 'backendError', 'Internal error. Please try again.');
    if (fault === 'denied') {
      return error(403, 'forbidden', `Required '${permission}' permission for 'projects/${path}'`);
    }
    const reply =
      api === compute ? this.#compute(route, path, searchParams, body) : this.#subscription(route, path, body);
    return { ...reply, cut: fault === 'cut' };
  };

  #compute(route: Route, path: string, query: URLSearchParams, body: string): Reply {
    const { method, requestType } = route;
    if (!this.projects.includes(path.split('/')[0]!)) return error(404, 'notFound', 'The project was not found');
    // https://cloud.google.com/apis/docs/system-parameters
    const unknown = [...query.keys()].find(
      (name) => !/^\$?(fields|alt)$/.test(name) && !compute.typeOf(requestType, name),
    );
    if (unknown) return error(400, 'invalid', `Unknown parameter ${unknown}`);
    if (method === 'List') return this.#list(route, path, query);
    return (
      this.subnetworks.respond(route, path, query, body) ?? error(501, 'notImplemented', `The fake has no ${method}`)
    );
  }

  #list({ service, responseType }: Route, path: string, query: URLSearchParams): Reply {
    const token = query.get('pageToken') ?? `${path}+0`;
    if (!token.startsWith(`${path}+`)) return error(400, 'invalid', `Invalid value for field 'pageToken': '${token}'.`);

    if (service === 'RegionOperations') this.subnetworks.advance();
    // It knows one form of filters.
    const [, field = '', excluded] = /^(\w+) != (\w+)$/.exec(query.get('filter') ?? '') ?? [];
    const all = (this.#lists.get(path) ?? []).filter((item) => !field || Reflect.get(item, field) !== excluded);
    const start = Number(token.slice(path.length + 1));
    const end = start + Math.min(this.pageSize, Number(query.get('maxResults') ?? 500));
    const page = {
      kind: `compute#${small(responseType)}`,
      ...(start < all.length && { items: all.slice(start, end) }),
      ...(end < all.length && { nextPageToken: `${path}+${end}` }),
    };
    const mask = query.get('fields');
    return mask === null ? json(200, page) : selected(page, responseType, mask);
  }

  #subscription({ method, requestType, responseType }: Route, path: string, body: string): Reply {
    if (!`projects/${path}`.startsWith(`${SUBSCRIPTION}:`)) return error(404, 'notFound', 'Resource not found');
    const request = JSON.parse(body) as { maxMessages?: number; ackIds?: string[] };
    pubsub.assertIs(requestType, request);
    if (method === 'Acknowledge') {
      this.messages = this.messages.filter((data) => !request.ackIds?.includes(data));
      return json(200, {});
    }
    const receivedMessages = this.messages
      .slice(0, request.maxMessages ?? 0)
      .map((data) => ({ ackId: data, message: { data: Buffer.from(data).toString('base64') } }));
    pubsub.assertIs(responseType, { receivedMessages });
    return json(200, receivedMessages.length > 0 ? { receivedMessages } : {});
  }
}

/** A partial response, for a mask of the form `a,b,items(c,d)`. */
function selected(page: { items?: readonly object[] }, type: string, mask: string): Reply {
  const outer = mask.replace(/\(.*\)/, '').split(',');
  const inner = /items\((.*)\)/.exec(mask)?.[1]?.split(',') ?? [];
  const unknown =
    outer.find((field) => !compute.typeOf(type, field)) ??
    inner.find((field) => !compute.typeOf(compute.typeOf(type, 'items')!, field));
  if (unknown !== undefined) return error(400, 'invalidParameter', `Invalid field selection ${unknown}`);
  const pick = (value: object, names: string[]) =>
    Object.fromEntries(Object.entries(value).filter(([name]) => names.includes(name)));
  return json(200, pick({ ...page, items: page.items?.map((item) => pick(item, inner)) }, outer));
}

/** What a token of the metadata server allows, or one that {@link KEY_FILE} has signed. Undefined for any other. */
function accessOf(authorization = ''): 'read' | 'write' | undefined {
  if (authorization === `Bearer ${TOKEN}`) return 'read';
  if (authorization === `Bearer ${TOKEN}.write`) return 'write';
  const [, signed = '', signature = ''] = /^Bearer (.+\..+)\.(.+)$/.exec(authorization) ?? [];
  if (!verify('sha256', Buffer.from(signed), keys.publicKey, Buffer.from(signature, 'base64url'))) return undefined;
  return WRITING_SCOPE.test(Buffer.from(signed.split('.')[1]!, 'base64url').toString()) ? 'write' : 'read';
}

function metadata(path: string, query: URLSearchParams): Reply {
  const token = WRITING_SCOPE.test(query.get('scopes') ?? '') ? `${TOKEN}.write` : TOKEN;
  const headers = { 'metadata-flavor': 'Google' };
  if (path.endsWith('/token')) return { ...json(200, { access_token: token, expires_in: 3600 }), headers };
  return path.endsWith('/email') ? { status: 200, headers, body: EMAIL } : { status: 404, headers, body: '' };
}

const small = (name: string) => name.replace(/^./, (letter) => letter.toLowerCase());
