import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Check } from 'typebox/schema';
import { makeCertificates } from '../../support/certificates.ts';
import { type Call, CALLS } from './description.ts';

export const TOKEN = 'ippool@pve!read=6f1c2b1e-93a4-4c1b-8d0e-2f6a7b8c9d0e';

export interface FakeVnet {
  readonly zone: string;
  readonly alias?: string;
  readonly subnets: readonly { readonly cidr: string; readonly gateway?: string }[];
  /** A change that has not been applied. */
  readonly pending?: 'new' | 'deleted';
}

export interface FakeGuest {
  readonly type: 'qemu' | 'lxc';
  readonly node: string;
  readonly config: { readonly name?: string; readonly hostname?: string; readonly tags?: string } & Record<
    string,
    string | number
  >;
}

class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** A fake of Proxmox VE, which Debian does not have: the few calls of description.ts, over TLS with a CA of its own. */
export class FakeProxmox {
  /** `failed`: it is down, and the cluster has not noticed yet. */
  readonly nodes = new Map<string, 'online' | 'offline' | 'failed'>([['pve1', 'online']]);
  readonly vnets = new Map<string, FakeVnet>();
  readonly guests = new Map<number, FakeGuest>();
  /** Those of the token on `/`, each with whether it is inherited. */
  privileges: Readonly<Record<string, 0 | 1>> = { 'VM.Audit': 1, 'SDN.Audit': 1 };
  hasSdn = true;
  /** Called for each request. If it returns a status, that is the response. */
  intercept: ((path: string) => number | undefined) | undefined;
  readonly secrets: { readonly token: string; readonly ca: string };
  readonly #server: Server;

  private constructor() {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-proxmox-'));
    const files = makeCertificates(folder);
    const [ca = '', cert, key] = [files.ca, files.cert, files.key].map((file) => readFileSync(file, 'utf8'));
    rmSync(folder, { recursive: true });
    this.secrets = { token: `${TOKEN}\n`, ca };
    this.#server = createServer({ cert, key }, (request, response) => {
      try {
        response.end(JSON.stringify({ data: this.#respond(request) }));
      } catch (error) {
        if (!(error instanceof Refusal)) throw error;
        response.writeHead(error.status, error.message).end(JSON.stringify({ data: null, message: error.message }));
      }
    });
  }

  static async start(): Promise<FakeProxmox> {
    const fake = new FakeProxmox();
    await once(fake.#server.listen(0, '127.0.0.1'), 'listening');
    return fake;
  }

  get settings(): { url: string; token: string; ca: string } {
    return { url: `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`, token: 'token', ca: 'ca' };
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  #respond({ url = '', method, headers }: IncomingMessage): unknown {
    const { pathname, searchParams } = new URL(url, 'https://pve');
    const path = /^\/api2\/json(\/.*)/.exec(pathname)?.[1] ?? '';
    const status = this.intercept?.(path);
    if (status !== undefined) throw new Refusal(status, 'intercepted');
    if (headers.authorization !== `PVEAPIToken=${TOKEN}`) throw new Refusal(401, 'invalid token value!');
    const call: Call | undefined = Object.values(CALLS).find((each) => each.path.test(path));
    if (!call || method !== 'GET' || (!this.hasSdn && path.includes('/sdn/'))) {
      throw new Refusal(501, `Method '${method} ${path}' not implemented`);
    }
    const query = Object.fromEntries(searchParams);
    if (!Check(call.parameters, query as unknown)) throw new Refusal(400, 'Parameter verification failed.');
    const data: unknown = JSON.parse(JSON.stringify(this.#data(call, call.path.exec(path)?.slice(1) ?? [], query)));
    assert.ok(Check(call.returns, data), `the fake's response to ${path} differs from the description`);
    return data;
  }

  #data(call: Call, [first = '', type, vmid]: readonly string[], query: Partial<Record<string, string>>): unknown {
    if (call === CALLS.permissions) return { [query.path ?? '/']: this.privileges };
    if (call === CALLS.resources) return query.type === 'node' ? this.#nodes() : this.#guests();
    if (call === CALLS.vnets) return this.#vnets(query.running === '1' ? 'new' : 'deleted');
    return call === CALLS.subnets ? this.#subnets(first) : this.#config(first, type, Number(vmid));
  }

  #nodes(): object[] {
    return [...this.nodes].map(([node, state]) => {
      return { id: `node/${node}`, type: 'node', node, status: state === 'offline' ? state : 'online' };
    });
  }

  /** In no order, as Perl has them. Of a guest on a node that is offline, little is known. */
  #guests(): object[] {
    if (this.privileges['VM.Audit'] !== 1) return [];
    return [...this.guests].reverse().map(([vmid, { type, node, config }]) => {
      const known = {
        status: 'running',
        name: config.name ?? config.hostname,
        tags: config.tags,
        template: config.template ?? 0,
      };
      return {
        id: `${type}/${vmid}`,
        type,
        vmid,
        node,
        ...(this.nodes.get(node) === 'offline' ? { status: 'unknown' } : known),
      };
    });
  }

  #vnets(hidden: FakeVnet['pending']): object[] {
    if (this.privileges['SDN.Audit'] !== 1) return [];
    const shown = [...this.vnets].filter(([, { pending }]) => pending !== hidden);
    return shown.map(([vnet, { zone, alias }]) => ({ type: 'vnet', vnet, zone, alias }));
  }

  #subnets(vnet: string): object[] {
    const found = this.vnets.get(vnet);
    if (!found || found.pending === 'deleted') throw new Refusal(500, `sdn vnet '${vnet}' does not exist`);
    return found.subnets.map(({ cidr, gateway }) => {
      const [network, mask] = cidr.split('/');
      const id = `${found.zone}-${network}-${mask}`;
      return { type: 'subnet', subnet: id, id, vnet, zone: found.zone, cidr, network, mask, gateway };
    });
  }

  #config(node: string, type: string | undefined, vmid: number): object {
    if (this.nodes.get(node) !== 'online') throw new Refusal(595, 'No route to host');
    const guest = this.guests.get(vmid);
    if (guest?.node === node && guest.type === type) return { ...guest.config, digest: '0'.repeat(40) };
    throw new Refusal(500, `Configuration file 'nodes/${node}/qemu-server/${vmid}.conf' does not exist`);
  }
}
