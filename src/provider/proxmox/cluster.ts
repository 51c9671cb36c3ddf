// https://pve.proxmox.com/pve-docs/api-viewer/
import * as Type from 'typebox';
import type { Static, TSchema } from 'typebox';
import { ProviderError } from '../error.ts';
import { type Explanation, requestJson } from '../json-request.ts';
import type { ProviderContext } from '../provider.ts';
import { withShape } from '../shape.ts';

export interface ClusterSettings {
  /** Of any node, without a path. */
  readonly url: string;
  /** The names of secrets. */
  readonly token: string;
  readonly ca: string | undefined;
}

const Text = Type.Optional(Type.String());
const Permissions = Type.Record(Type.String(), Type.Record(Type.String(), Type.Unknown()));
const Vnet = Type.Object({ vnet: Type.String(), alias: Text });
const Subnet = Type.Object({ subnet: Type.String(), cidr: Type.String(), gateway: Text, zone: Text });
const Node = Type.Object({ node: Type.String(), status: Type.String() });
const Guest = Type.Object({
  type: Type.String(),
  vmid: Type.Integer(),
  node: Type.String(),
  name: Text,
  tags: Text,
  template: Type.Optional(Type.Unknown()),
});
const GuestConfig = Type.Record(Type.String(), Type.Unknown());

export type Vnet = Static<typeof Vnet>;
export type Subnet = Static<typeof Subnet>;
export type Guest = Static<typeof Guest>;
export type GuestConfig = Static<typeof GuestConfig>;

/** USER@REALM!NAME=UUID. Nothing else is sent, so that a setting cannot send another kind of secret to its URL. */
const TOKEN = /^(?:PVEAPIToken=)?(([^\s:/]+@[\w.-]+![\w.-]+)=[0-9a-f-]{36})$/i;
/** What it takes to see everything of a kind. */
const PRIVILEGES = { '/sdn': 'SDN.Audit', '/vms': 'VM.Audit' } as const;

/** The calls of Proxmox VE that ippool uses. Each throws a `ProviderError`, or the reason of its signal. */
export class Cluster {
  readonly #settings: ClusterSettings;
  readonly #context: ProviderContext;

  constructor(settings: ClusterSettings, context: ProviderContext) {
    this.#settings = settings;
    this.#context = context;
  }

  /** The token as it is sent, and its id, which is no secret. */
  async readToken(): Promise<{ id: string; value: string }> {
    const name = this.#settings.token;
    const [, value, id] = TOKEN.exec((await this.#context.readSecret(name)).trim()) ?? [];
    if (value && id) return { id, value };
    throw new ProviderError('denied', `The secret ${name} is no API token: write it as USER@REALM!NAME=UUID`);
  }

  /** Whether the token sees all below a path. Proxmox does not refuse a list: it leaves out what the token may not see. */
  async canSeeAll(path: keyof typeof PRIVILEGES, signal: AbortSignal): Promise<boolean> {
    const permissions = await this.#get('permissions', `/access/permissions?path=${path}`, Permissions, signal);
    // The value says whether the privilege is inherited by what is below the path.
    return Number(permissions[path]?.[PRIVILEGES[path]]) === 1;
  }

  /** Those that are applied; none if SDN is not installed. */
  async vnets(signal: AbortSignal): Promise<Vnet[]> {
    return (await unlessGone(this.#get('vnets', '/cluster/sdn/vnets?running=1', Type.Array(Vnet), signal))) ?? [];
  }

  /** Those that are applied; undefined if the vnet is being deleted. */
  subnets({ vnet }: Vnet, signal: AbortSignal): Promise<Subnet[] | undefined> {
    const path = `/cluster/sdn/vnets/${encodeURIComponent(vnet)}/subnets?running=1`;
    return unlessGone(this.#get('subnets', path, Type.Array(Subnet), signal));
  }

  /** The guests on the nodes that are online, sorted by id. The list is partial if it may lack one. */
  async guests(signal: AbortSignal): Promise<{ guests: Guest[]; isPartial: boolean }> {
    const canSeeAll = await this.canSeeAll('/vms', signal);
    const nodes = await this.#get('resources', '/cluster/resources?type=node', Type.Array(Node), signal);
    const guests = await this.#get('resources', '/cluster/resources?type=vm', Type.Array(Guest), signal);
    const down = new Set(nodes.filter(({ status }) => status !== 'online').map(({ node }) => node));
    return {
      guests: guests.filter(({ node }) => !down.has(node)).sort((a, b) => a.vmid - b.vmid),
      isPartial: !canSeeAll || down.size > 0,
    };
  }

  /** Without pending changes; undefined if the guest has just been deleted, or has migrated. */
  config({ node, type, vmid }: Guest, signal: AbortSignal): Promise<GuestConfig | undefined> {
    const path = `/nodes/${encodeURIComponent(node)}/${encodeURIComponent(type)}/${vmid}/config?current=1`;
    return unlessGone(this.#get('config', path, GuestConfig, signal));
  }

  async #get<Schema extends TSchema>(
    operation: string,
    path: string,
    schema: Schema,
    signal: AbortSignal,
  ): Promise<Static<Schema>> {
    const { url, ca: caName } = this.#settings;
    const headers = { authorization: `PVEAPIToken=${(await this.readToken()).value}` };
    const ca = caName === undefined ? undefined : await this.#context.readSecret(caName);
    const { body } = await this.#context.call(operation, signal, (attempt) =>
      requestJson(`${url}/api2/json${path}`, { headers, ca, explain, signal: attempt }),
    );
    return withShape(schema, (body as { data?: unknown } | null | undefined)?.data, 'Proxmox VE');
  }
}

/** Proxmox has no 404: a route that is not installed is 501, and an object that is missing is 500, like every other error. */
function explain(status: number, body: unknown): Explanation | undefined {
  if (status === 401) return { message: 'check that the API token exists and has not expired' };
  const { message } = (body ?? {}) as { message?: unknown };
  const isMissing = status === 500 && typeof message === 'string' && message.includes('does not exist');
  return status === 501 || isMissing ? { failure: 'gone' } : undefined;
}

async function unlessGone<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof ProviderError && error.failure === 'gone') return undefined;
    throw error;
  }
}
