import { CONNECTIONS } from '../compare/slice.ts';
import { cpuMicroseconds } from '../machine.ts';
import { NETWORK } from '../sample.ts';
import type { BenchServer, Servers } from '../servers.ts';
import { Wire } from '../wire.ts';

/** The slices of one round, and the requests in a slice. */
const SIZES = {
  full: { warmUp: 20, measured: 20, requests: 1_000 },
  quick: { warmUp: 0, measured: 1, requests: 20 },
};

/** It also limits how long the faster server waits for the next slice. */
const TIMEOUT_MS = 60_000;

/** Microseconds of server CPU for one request. */
interface KoaCost {
  readonly ippool: number;
  readonly bare: number;
}

/** One round of durable allocations through Koa, and of the same requests to a server of only Koa's three packages. */
export async function measureKoaCost(servers: Servers, quick: boolean): Promise<KoaCost> {
  const running = [
    await servers.start('ippool', { args: ['--network', NETWORK], pin: true }),
    await servers.start('koa-stack', { pin: true }),
  ];
  const [ippool = Number.NaN, bare = Number.NaN] = await costsOf(running, SIZES[quick ? 'quick' : 'full']);
  for (const server of running) await server.stop();
  return { ippool, bare };
}

/** All servers get each slice at the same time, so that other work on the machine slows them equally. */
async function costsOf(
  servers: readonly BenchServer[],
  { warmUp, measured, requests }: typeof SIZES.full,
): Promise<number[]> {
  const connect = ({ url }: BenchServer) =>
    Promise.all(Array.from({ length: CONNECTIONS }, () => Wire.open(new URL(url), TIMEOUT_MS)));
  const connections = await Promise.all(servers.map(connect));
  const send = async (name: string, slices: number) => {
    for (let slice = 0; slice < slices; slice++) {
      const vms = Array.from({ length: requests }, (_, index) => `${name}-${slice}-${index}`);
      await Promise.all(connections.map((wires) => allocate(wires, vms)));
    }
  };
  try {
    await send('warm', warmUp);
    const starts = servers.map(({ pid }) => ({ pid, before: cpuMicroseconds(pid) }));
    await send('vm', measured);
    return starts.map(({ pid, before }) => (cpuMicroseconds(pid) - before) / (measured * requests));
  } finally {
    for (const wire of connections.flat()) wire.close();
  }
}

async function allocate(wires: readonly Wire[], vms: readonly string[]): Promise<void> {
  const waiting = vms.values();
  await Promise.all(
    wires.map(async (wire) => {
      for (const vm_id of waiting) {
        const { status, text } = await wire.ask('POST', '/allocations', { network: 'default', vm_id });
        if (status !== 201) throw new Error(`expected status 201, but received ${status}: ${text}`);
      }
    }),
  );
}
