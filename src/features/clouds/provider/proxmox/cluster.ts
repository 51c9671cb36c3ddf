// https://pve.proxmox.com/pve-docs/api-viewer/
import type { IncomingMessage } from 'node:http';
import * as Type from 'typebox';
import type { Static, TSchema } from 'typebox';
import { Check } from 'typebox/schema';
import { ProviderError } from '../../../../base/provider-error.ts';
import { type Explanation, requestJson } from '../json-request.ts';
import type { ProviderContext } from '../provider.ts';
import { withShape } from '../shape.ts';
import type { Receipt } from '../writer.ts';

export interface ClusterSettings {
  /** The URL of any node, without a path. */
  readonly url: string;
  /** `token` and `ca` are the names of secrets. */
  readonly token: string;
  readonly ca: string | undefined;
}

/** A request that changes something. */
export interface ProxmoxChange {
  readonly operation: string;
  readonly method: 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly form?: Readonly<Record<string, string>>;
}

const Text = Type.Optional(Type.String());
const TextOrNull = Type.Optional(Type.Union([Type.String(), Type.Null()]));
const Permissions = Type.Record(Type.String(), Type.Record(Type.String(), Type.Unknown()));
const Vnet = Type.Object({ vnet: Type.String(), alias: Text, zone: Text });
const ProxmoxSubnet = Type.Object({ subnet: Type.String(), cidr: Type.String(), gateway: Text, zone: Text });
const Node = Type.Object({ node: Type.String(), status: Type.String() });
const ProxmoxGuestEntry = Type.Object({
  type: Type.String(),
  vmid: Type.Integer(),
  node: Type.String(),
  name: Text,
  tags: Text,
  template: Type.Optional(Type.Unknown()),
});
const ProxmoxGuestConfig = Type.Record(Type.String(), Type.Unknown());
const IpamEntry = Type.Object({
  ip: Type.String(),
  vnet: Type.String(),
  mac: TextOrNull,
  hostname: TextOrNull,
  vmid: Type.Optional(Type.Union([Type.Integer(), Type.String(), Type.Null()])),
  gateway: Type.Optional(Type.Unknown()),
});
const Refusal = Type.Object({ message: Text, errors: Type.Optional(Type.Record(Type.String(), Type.String())) });

export type Vnet = Static<typeof Vnet>;
export type ProxmoxSubnet = Static<typeof ProxmoxSubnet>;
export type IpamEntry = Static<typeof IpamEntry>;
export type ProxmoxGuestEntry = Static<typeof ProxmoxGuestEntry>;
export type ProxmoxGuestConfig = Static<typeof ProxmoxGuestConfig>;

/**
 * Matches an API token, USER@REALM!NAME=UUID. Only a secret in this form is sent. Otherwise, an admin could name any other secret in the
 * settings, and have it sent to a URL of their choice.
 */
const TOKEN = /^(?:PVEAPIToken=)?(([^\s:/]+@[\w.-]+![\w.-]+)=[0-9a-f-]{36})$/i;
/** The privilege that is needed to see everything below each path. */
const PRIVILEGES = { '/sdn': 'SDN.Audit', '/vms': 'VM.Audit' } as const;

/** The calls of Proxmox VE that ippool uses. Each throws a `ProviderError`, or the reason of its signal. */
export class ProxmoxApi {
  readonly #settings: ClusterSettings;
  readonly #context: ProviderContext;

  constructor(settings: ClusterSettings, context: ProviderContext) {
    this.#settings = settings;
    this.#context = context;
  }

  /** Returns the API token as it is sent, and its ID, which is not secret. */
  async readToken(): Promise<{ id: string; value: string }> {
    const name = this.#settings.token;
    const [, value, id] = TOKEN.exec((await this.#context.readSecret(name)).trim()) ?? [];
    if (value && id) return { id, value };
    throw new ProviderError('denied', `The secret ${name} is not an API token: write it as USER@REALM!NAME=UUID`);
  }

  /** Whether the token can see everything below a path. Proxmox does not refuse a list, but silently omits what the token may not see. */
  async canSeeAll(path: keyof typeof PRIVILEGES, signal: AbortSignal): Promise<boolean> {
    const permissions = await this.get('permissions', `/access/permissions?path=${path}`, Permissions, signal);
    // A value of 1 means that the privilege propagates to everything below the path.
    return Number(permissions[path]?.[PRIVILEGES[path]]) === 1;
  }

  /** Returns the applied vnets, or an empty list if SDN is not installed. */
  async vnets(signal: AbortSignal): Promise<Vnet[]> {
    return (await unlessGone(this.get('vnets', '/cluster/sdn/vnets?running=1', Type.Array(Vnet), signal))) ?? [];
  }

  /** Returns the applied subnets of a vnet, or undefined if the vnet is being deleted. */
  subnets({ vnet }: Vnet, signal: AbortSignal): Promise<ProxmoxSubnet[] | undefined> {
    return unlessGone(this.get('subnets', `${subnetsPath(vnet)}?running=1`, Type.Array(ProxmoxSubnet), signal));
  }

  /** The addresses that the built-in IPAM holds in zones with DHCP; none before Proxmox VE 8.1. */
  async ipamEntries(signal: AbortSignal): Promise<IpamEntry[]> {
    return (await unlessGone(this.get('ipam', '/cluster/sdn/ipams/pve/status', Type.Array(IpamEntry), signal))) ?? [];
  }

  nodes(signal: AbortSignal): Promise<Static<typeof Node>[]> {
    return this.get('resources', '/cluster/resources?type=node', Type.Array(Node), signal);
  }

  /** Returns the guests on online nodes, sorted by ID. `isPartial` is set if a node is down or the token may not see all guests. */
  async guests(signal: AbortSignal): Promise<{ guests: ProxmoxGuestEntry[]; isPartial: boolean }> {
    const canSeeAll = await this.canSeeAll('/vms', signal);
    const nodes = await this.nodes(signal);
    const guests = await this.get('resources', '/cluster/resources?type=vm', Type.Array(ProxmoxGuestEntry), signal);
    const down = new Set(nodes.filter(({ status }) => status !== 'online').map(({ node }) => node));
    return {
      guests: guests.filter(({ node }) => !down.has(node)).sort((a, b) => a.vmid - b.vmid),
      isPartial: !canSeeAll || down.size > 0,
    };
  }

  /** Returns a guest's configuration without pending changes, or undefined if the guest has just been deleted or has migrated. */
  config(guest: ProxmoxGuestEntry, signal: AbortSignal): Promise<ProxmoxGuestConfig | undefined> {
    return unlessGone(this.get('config', `${configPath(guest)}?current=1`, ProxmoxGuestConfig, signal));
  }

  /** Like {@link config}, but returns two configurations: without and with the pending changes. */
  async configs(guest: ProxmoxGuestEntry, signal: AbortSignal): Promise<ProxmoxGuestConfig[] | undefined> {
    const current = await this.config(guest, signal);
    const next = await unlessGone(this.get('config', configPath(guest), ProxmoxGuestConfig, signal));
    return current && next && [current, next];
  }

  /** Sends a GET request, and returns the field `data` of the response. */
  async get<Schema extends TSchema>(
    operation: string,
    path: string,
    schema: Schema,
    signal: AbortSignal,
  ): Promise<Static<Schema>> {
    const { url, ...access } = await this.#accessTo(path);
    const { body } = await this.#context.call(operation, signal, (attempt) =>
      requestJson(url, { ...access, explain, signal: attempt }),
    );
    return withShape(schema, dataOf(body), 'Proxmox VE');
  }

  /** Sends a change, without retries. The receipt has an ID, the UPID, only if the change starts a task. */
  async send({ method, path, form }: ProxmoxChange, signal: AbortSignal): Promise<Receipt> {
    const { url, ...access } = await this.#accessTo(path);
    const request = { ...access, method, body: form && new URLSearchParams(form), explain: explainChange, signal };
    const data = dataOf((await requestJson(url, request)).body);
    return typeof data === 'string' ? { requestId: data } : {};
  }

  async #accessTo(path: string) {
    const { url, ca } = this.#settings;
    return {
      url: `${url}/api2/json${path}`,
      headers: { authorization: `PVEAPIToken=${(await this.readToken()).value}` },
      environment: this.#context.environment,
      ca: ca === undefined ? undefined : await this.#context.readSecret(ca),
    };
  }
}

/** Returns the API path of a vnet's subnets. */
export function subnetsPath(vnet: string): string {
  return `/cluster/sdn/vnets/${encodeURIComponent(vnet)}/subnets`;
}

function configPath({ node, type, vmid }: ProxmoxGuestEntry): string {
  return `/nodes/${encodeURIComponent(node)}/${encodeURIComponent(type)}/${vmid}/config`;
}

function dataOf(body: unknown): unknown {
  return (body as { data?: unknown } | null | undefined)?.data;
}

/**
 * Classifies a failed change. The status is usually 500, so only the message tells whether the change had an effect. It had none if it got
 * no lock or no quorum, or if it failed while holding the lock, because the configuration is written last. However, a timeout under the
 * lock may occur after that write.
 */
function explainChange(status: number, body: unknown, response: IncomingMessage): Explanation | undefined {
  if (status === 401 || !Check(Refusal, body)) return explain(status, body, response);
  const reasons = Object.entries(body.errors ?? {}).map(([name, reason]) => `${name}: ${reason}`);
  const message = [reasonOf(body, response), ...reasons].join(' ').replaceAll(/\s+/g, ' ').trim();
  if (status !== 500) return { message };
  if (/lock request timeout|no quorum|lock token/.test(message)) return { failure: 'throttled', message };
  const isGivenUp = / sdn \w+ object failed/.test(message) && !/timed? ?out/.test(message);
  return { message, ...(isGivenUp ? { failure: 'denied' } : explain(status, body, response)) };
}

/** Proxmox does not use 404. It responds with 501 for a route that is not installed, and with the generic 500 for a missing object. */
function explain(status: number, body: unknown, response: IncomingMessage): Explanation | undefined {
  if (status === 401) return { message: 'check that the API token exists and has not expired' };
  const isMissing = status === 500 && reasonOf(body, response).includes('does not exist');
  return status === 501 || isMissing ? { failure: 'gone' } : undefined;
}

/** Versions of Proxmox before January 2025 give the reason only in the status line. */
function reasonOf(body: unknown, { statusMessage = '' }: IncomingMessage): string {
  const { message } = (body ?? {}) as { message?: unknown };
  return typeof message === 'string' ? message : statusMessage;
}

/** Resolves with undefined if the request fails with `gone`. */
export async function unlessGone<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof ProviderError && error.failure === 'gone') return undefined;
    throw error;
  }
}
