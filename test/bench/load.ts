import { once } from 'node:events';
import { Client } from './client.ts';
import { Latencies, type Latency } from './latency.ts';

// The load generator: a separate process that its parent controls over IPC. It connects, reports that, runs on request,
// and returns its measurements.

export interface LoadOrder {
  readonly url: string;
  readonly connections: number;
  readonly seconds: number;
  /** Ends earlier after this many requests. */
  readonly maxRequests: number;
  /** Whether each request has a connection of its own, as with curl. */
  readonly reconnect: boolean;
}

export interface LoadResult extends Latency {
  readonly requests: number;
  readonly seconds: number;
  /** Share of one core that the load generator was busy, 0 to 1: near 1 it may have been the bottleneck. */
  readonly busy: number;
}

export type ToLoad = LoadOrder | 'go';
export type FromLoad = 'connected' | LoadResult | { readonly error: string };

const CREATED = 201;
let nextVm = 0;

async function run(order: LoadOrder): Promise<LoadResult> {
  const url = new URL(order.url);
  const latencies = new Latencies();
  let deadline = 0;
  let sent = 0;
  let responses = 0;
  let end: (error?: Error) => void = () => undefined;
  const ended = new Promise<void>((resolve, reject) => {
    end = (error) => (error ? reject(error) : resolve());
  });
  const next = (client: Client) => {
    sent++;
    client.send(nextVm++);
  };
  const nextOnNewConnection = (client: Client) => {
    sent++;
    client.close();
    Client.open(url, answered, end).then((opened) => opened.send(nextVm++), end);
  };
  const answered = (client: Client, status: number, milliseconds: number) => {
    if (status !== CREATED) end(new Error(`answer ${status} instead of ${CREATED}`));
    responses++;
    latencies.add(milliseconds);
    if (sent < order.maxRequests && performance.now() < deadline) {
      (order.reconnect ? nextOnNewConnection : next)(client);
      return;
    }
    // The server closes idle connections after 5 s, which is no failure: a disk that stalls may delay the last responses for longer.
    client.close();
    if (responses === sent) end();
  };
  const clients = await Promise.all(Array.from({ length: order.connections }, () => Client.open(url, answered, end)));
  send('connected');
  await once(process, 'message'); // "go"
  const cpu = process.cpuUsage();
  const began = performance.now();
  deadline = began + order.seconds * 1000;
  clients.forEach(next);
  await ended.finally(() => clients.forEach((client) => client.close()));
  const seconds = (performance.now() - began) / 1000;
  const { user, system } = process.cpuUsage(cpu);
  return {
    requests: responses,
    seconds,
    ...latencies.summary(),
    busy: (user + system) / 1e6 / seconds,
  };
}

function send(message: FromLoad): void {
  process.send?.(message);
}

process.on('message', (message: ToLoad) => {
  if (message !== 'go') run(message).then(send, (error: unknown) => send({ error: String(error) }));
});
process.on('disconnect', () => process.exit());
