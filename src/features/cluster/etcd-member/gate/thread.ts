// The thread of a gate; see gate.ts. The build makes it dist/peer-gate.js.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { parentPort, workerData } from 'node:worker_threads';
import { getFromPeer, NOT_ADMITTED } from '../peer-port.ts';
import { PeerAdmission, claimedMemberOf } from './admission.ts';
import { CONFIRM_PATH, GATE_HEADER, headersFor, hostOf, type GateIdentity, isOwnProof } from './proof.ts';
import { relay } from './relay.ts';

export interface GateSettings {
  readonly identity: GateIdentity;
  readonly initialMembers: readonly string[];
  /** Without a host, the gate listens on every address. */
  readonly listen: { readonly host?: string; readonly port: number };
}

/** A message from the thread: the first has `proxy`, and each later one `unconfirmed`. The thread only receives the peer URL of etcd. */
export interface GateMessage {
  readonly proxy?: string;
  readonly unconfirmed?: string;
}

/** A snapshot is one request, which may take any time. */
const TIME_LIMITS = { requestTimeout: 0, headersTimeout: 5000, connectionsCheckingInterval: 1000 } as const;
/** Keeps strangers from using up the node's file descriptors. A member needs fewer than ten connections. */
const MAX_CONNECTIONS = 512;
const STREAM_PATH = /^\/raft\/stream\/(?:message|msgapp)\/[\da-f]+$/;
const REMOVED = 410;

class GateServers {
  readonly #identity: GateIdentity;
  readonly #admission: PeerAdmission;
  /** The peer URL of the node's own etcd. */
  etcd: string | undefined;

  constructor({ identity, initialMembers }: GateSettings) {
    this.#identity = identity;
    this.#admission = new PeerAdmission(identity, initialMembers, (unconfirmed) => tell({ unconfirmed }));
  }

  /** Handles a request to the peer port. */
  async receive(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.url === CONFIRM_PATH) {
      const { host, proof } = claimedMemberOf(request);
      if (isOwnProof(this.#identity, host, proof)) response.writeHead(204).end();
      else refuse(response);
      return;
    }

    const { etcd } = this;
    if (etcd === undefined) throw new Error('etcd has not started');

    if (await this.#admission.admits(request, etcd)) {
      if (!request.socket.destroyed) await relay(request, response.setHeader(GATE_HEADER, '1'), etcd);
      return;
    }

    const removal = await removalOf(request, etcd);
    if (removal) response.writeHead(REMOVED, { 'x-server-version': removal.headers['x-server-version'] }).end();
    else refuse(response);
  }

  /** Handles a request of the node's own etcd, which uses the gate as its HTTP proxy. */
  send(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { origin } = new URL(request.url ?? '');
    return relay(request, response, origin, headersFor(this.#identity, hostOf(origin)));
  }
}

/**
 * A member that was removed while it was down learns that when it asks for a stream. So this asks etcd in its place, but omits the
 * header `X-Raft-To`, without which etcd opens no stream.
 *
 * @returns etcd's response if the sender has been removed
 */
async function removalOf({ url = '', headers }: IncomingMessage, etcd: string): Promise<IncomingMessage | undefined> {
  if (!STREAM_PATH.test(url)) return undefined;

  const names = ['x-etcd-cluster-id', 'x-server-version', 'x-min-cluster-version'];
  const response = await getFromPeer(etcd + url, {
    headers: Object.fromEntries(names.map((name) => [name, headers[name] ?? ''])),
  });
  response.destroy();
  return response.statusCode === REMOVED ? response : undefined;
}

function refuse(response: ServerResponse): void {
  response.writeHead(NOT_ADMITTED, { connection: 'close' }).end('This port is only for the members of the cluster.\n');
}

/** After an error, the caller sees a broken connection, as if etcd were down. */
async function serve(
  place: GateSettings['listen'],
  handle: (request: IncomingMessage, response: ServerResponse) => Promise<void>,
): Promise<Server> {
  const server = createServer(TIME_LIMITS, (request, response) => {
    Promise.resolve()
      .then(() => handle(request, response))
      .catch(() => response.destroy());
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(place), 'listening');
  // A failure to accept one connection must not end the node.
  return server.on('error', () => undefined);
}

function tell(message: GateMessage): void {
  parentPort?.postMessage(message);
}

async function run(settings: GateSettings): Promise<void> {
  const gate = new GateServers(settings);
  parentPort?.on('message', (etcd: string) => (gate.etcd = etcd));

  await serve(settings.listen, (request, response) => gate.receive(request, response));
  const proxy = await serve({ host: '127.0.0.1', port: 0 }, (request, response) => gate.send(request, response));
  tell({ proxy: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` });
}

if (parentPort) await run(workerData as GateSettings);
