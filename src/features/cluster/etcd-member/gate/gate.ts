/*
 * Without TLS, etcd's peer port serves everybody, and even accepts the calls of etcdctl. go-ipam's commands give the nodes no common
 * secret, only each other's addresses. So ippool owns that port, and a member is whoever answers at a member's address:
 *
 *     etcd A ──► gate A ──── request, with A's address and proof ────► gate B ──► etcd B
 *                       ◄─── at A's address: is this proof yours? ────
 *
 * etcd listens on loopback, and sends through its gate as an HTTP proxy. A request's source address is not used: a member may have
 * several, and a VM behind NAT shares its host's. The gate has its own thread, so that a busy node delays no heartbeat.
 */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { parseHostPort } from '../../../../config/cluster-file.ts';
import type { MemberSettings } from '../../../../config/member-settings.ts';
import { isLoopback } from '../../../../config/setting-parsers.ts';
import { freeLoopbackAddress } from '../free-address.ts';
import { headersFor, hostOf, type GateIdentity } from './proof.ts';
import type { GateMessage, GateSettings } from './thread.ts';

/** How etcd is connected to its gate. */
export interface GateLinks {
  /** The URL at which etcd listens for its peers. */
  readonly peerUrl: string;
  readonly proxy: string;
}

interface GateListener {
  readonly warn: (message: string) => void;
  readonly failed: (error: Error) => void;
}

/** The file with the key of the running gate, for the node's own probes and for `ippool doctor`. Each start replaces it. */
const KEY_FILE = 'peer-key';

export function needsGate({ file, tls }: MemberSettings): boolean {
  return !tls && !isLoopback(parseHostPort(file.raft_addr)?.host ?? '');
}

/** Returns the headers with which a process of this node passes the gate at a peer URL. */
export function gateHeadersFor(settings: MemberSettings, url: string): Record<string, string> {
  if (!needsGate(settings)) return {};
  const key = readFileSync(join(settings.file.data_dir, KEY_FILE), 'utf8');
  return headersFor(identityOf(settings, key), hostOf(url));
}

/** Listens at the node's `raft_addr`, and passes only the requests of members on to etcd. */
export class PeerGate {
  readonly #thread: Worker;
  readonly #proxy: string;

  private constructor(thread: Worker, proxy: string) {
    this.#thread = thread;
    this.#proxy = proxy;
  }

  /** @throws Error if the port is not free, or the key cannot be saved */
  static async open(settings: MemberSettings, { warn, failed }: GateListener): Promise<PeerGate> {
    const { raft_addr, data_dir, initial_members } = settings.file;
    const { host = '', port = 0 } = parseHostPort(raft_addr) ?? {};
    const identity = identityOf(settings, randomBytes(32).toString('hex'));
    const initialMembers = Object.values(initial_members).map((address) => hostOf(`http://${address}`));
    const workerData: GateSettings = { identity, initialMembers, listen: isIP(host) === 0 ? { port } : { host, port } };

    const thread = new Worker(new URL('peer-gate.js', import.meta.url), { workerData, execArgv: [] });
    try {
      const [{ proxy = '' }] = (await once(thread, 'message')) as [GateMessage];
      thread.on('error', failed);
      thread.on('message', ({ unconfirmed }: GateMessage) => {
        warn(`refused a request in the name of the member ${unconfirmed}: check that this node can reach that address`);
      });

      // Only now is it certain that no other process runs this member.
      await writeFile(join(data_dir, KEY_FILE), identity.key, { mode: 0o600 });
      return new PeerGate(thread, proxy);
    } catch (error) {
      await thread.terminate();
      throw error;
    }
  }

  /** Chooses a port for etcd. Call it just before etcd starts, because nothing reserves that port. */
  async link(): Promise<GateLinks> {
    const peerUrl = `http://${await freeLoopbackAddress()}`;
    this.#thread.postMessage(peerUrl);
    return { peerUrl, proxy: this.#proxy };
  }

  async close(): Promise<void> {
    await this.#thread.terminate();
  }
}

function identityOf({ file }: MemberSettings, key: string): GateIdentity {
  return { host: hostOf(`http://${file.raft_addr}`), key };
}
