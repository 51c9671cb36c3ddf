import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { Check } from 'typebox/schema';
import { makeCertificates } from '../../../../support/programs/certificates.ts';
import { type Call, CALLS, Refusal } from './description.ts';
import { FakeSdn } from './fake-sdn.ts';

export const TOKEN = 'ippool@pve!read=6f1c2b1e-93a4-4c1b-8d0e-2f6a7b8c9d0e';

export interface FakeGuest {
  readonly type: 'qemu' | 'lxc';
  readonly node: string;
  readonly config: { readonly name?: string; readonly hostname?: string; readonly tags?: string } & Record<
    string,
    string | number
  >;
  /** What will change when it restarts. */
  readonly pending?: Readonly<Record<string, string>>;
}

/** A fake of Proxmox VE, which Debian does not have: the few calls of description.ts, over TLS with a CA of its own. */
export class FakeProxmox {
  /** `failed`: it is down, and the cluster has not noticed yet. */
  readonly nodes = new Map<string, 'online' | 'offline' | 'failed'>([['pve1', 'online']]);
  readonly sdn = new FakeSdn();
  readonly vnets = this.sdn.vnets;
  readonly guests = new Map<number, FakeGuest>();
  /** Those of the token on `/`, each with whether it is inherited. */
  privileges: Readonly<Record<string, 0 | 1>> = { 'VM.Audit': 1, 'SDN.Audit': 1, 'SDN.Allocate': 1 };
  hasSdn = true;
  /** Before January 2025, the reason of an error is only in its status line. */
  hasMessages = true;
  /** Called for each request. If it returns a status or a refusal, that is the response. */
  intercept: ((path: string, method: string) => Refusal | number | undefined) | undefined;
  /** The method and the path of each request but GET. */
  readonly changes: string[] = [];
  readonly secrets: { readonly token: string; readonly ca: string };
  readonly #server: Server;

  private constructor() {
    const folder = mkdtempSync(join(tmpdir(), 'ippool-proxmox-'));
    const files = makeCertificates(folder);
    const [ca = '', cert, key] = [files.ca, files.cert, files.key].map((file) => readFileSync(file, 'utf8'));
    rmSync(folder, { recursive: true });
    this.secrets = { token: `${TOKEN}\n`, ca };
    this.#server = createServer({ cert, key }, (request, response) => {
      void text(request).then(
        (body) => {
          try {
            response.end(JSON.stringify({ data: this.#respond(request, body) }));
          } catch (error) {
            if (!(error instanceof Refusal)) throw error;
            const message = this.hasMessages ? error.message : undefined;
            response.writeHead(error.status, error.message).end(JSON.stringify({ data: null, message }));
          }
        },
        () => response.destroy(),
      );
    });
    // A connection that the server closes just when the client reuses it would be an attempt that no test expects.
    this.#server.keepAliveTimeout = 0;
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

  #respond({ url = '', method = '', headers }: IncomingMessage, body: string): unknown {
    const { pathname, searchParams } = new URL(url, 'https://pve');
    const path = /^\/api2\/json(\/.*)/.exec(pathname)?.[1] ?? '';
    if (method !== 'GET') this.changes.push(`${method} ${path}`);
    const refusal = this.intercept?.(path, method);
    if (refusal !== undefined) throw typeof refusal === 'number' ? new Refusal(refusal, 'intercepted') : refusal;
    if (headers.authorization !== `PVEAPIToken=${TOKEN}`) throw new Refusal(401, 'invalid token value!');
    const call = Object.values<Call>(CALLS).find((each) => (each.method ?? 'GET') === method && each.path.test(path));
    if (!call || (!this.hasSdn && path.includes('/sdn/'))) {
      throw new Refusal(501, `Method '${method} ${path}' not implemented`);
    }
    if (method !== 'GET' && this.privileges['SDN.Allocate'] !== 1) {
      throw new Refusal(403, 'Permission check failed (/sdn, SDN.Allocate)');
    }
    const query = Object.fromEntries([...searchParams, ...new URLSearchParams(body)]);
    if (!Check(call.parameters, query as unknown)) throw new Refusal(400, 'Parameter verification failed.');
    const data: unknown = JSON.parse(JSON.stringify(this.#data(call, call.path.exec(path)?.slice(1) ?? [], query)));
    assert.ok(Check(call.returns, data), `the fake's response to ${path} differs from the description`);
    return data;
  }

  #data(call: Call, parts: readonly string[], query: Partial<Record<string, string>>): unknown {
    if (call === CALLS.permissions) return { [query.path ?? '/']: this.privileges };
    if (call === CALLS.resources) return query.type === 'node' ? this.#nodes() : this.#guests();
    if (call === CALLS.config) return this.#config(parts, query.current === '1');
    if ((call === CALLS.vnets || call === CALLS.ipam) && this.privileges['SDN.Audit'] !== 1) return [];
    return this.sdn.respond(call, parts.map(decodeURIComponent), query);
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

  #config([node = '', type, vmid]: readonly string[], isCurrent: boolean): object {
    if (this.nodes.get(node) !== 'online') throw new Refusal(595, 'No route to host');
    const guest = this.guests.get(Number(vmid));
    if (guest?.node === node && guest.type === type) {
      return { ...guest.config, ...(!isCurrent && guest.pending), digest: '0'.repeat(40) };
    }
    throw new Refusal(500, `Configuration file 'nodes/${node}/qemu-server/${vmid}.conf' does not exist`);
  }
}
