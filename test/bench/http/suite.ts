import type { Options } from '../options.ts';
import {
  MAX_REQUESTS,
  measureLoad,
  NETWORK,
  pinning,
  ratio,
  type Sample,
  type SampleSpread,
  sampleSpread,
} from '../sample.ts';
import { startAudience } from './audience.ts';
import { type BenchServer, Servers } from '../servers.ts';
import { formatNumber, formatSpread, type Spread } from '../spread.ts';
import type { Progress, Suite } from '../suite.ts';
import type { Table } from '../table.ts';

type Kind = 'raw' | 'ippool' | 'token' | 'uncounted' | 'events';
const CONNECTIONS = [1, 8, 64, 256];
/** This number of callers is also measured with a new connection for each request. */
const RECONNECTING = 64;
/** Of each measurement. The order alternates, because a machine is slower at one time than at another, and the first one pays for the disk. */
const SLICES = 4;

interface Result {
  readonly rounds: number;
  readonly seconds: number;
  readonly slices: number;
  readonly warmUp: Options['warmUp'];
  readonly pinned: boolean;
  readonly steps: readonly {
    readonly connections: number;
    readonly reconnect: boolean;
    readonly servers: Readonly<Record<'raw' | 'ippool', SampleSpread>> &
      Readonly<Partial<Record<'token' | 'uncounted' | 'events', SampleSpread>>>;
    /** ippool ÷ raw, from adjacent measurements in a round. */
    readonly cpuRatio: Spread;
    readonly rateRatio: Spread;
    /** CPU with a token ÷ without. */
    readonly tokenRatio?: Spread;
    /** CPU with metrics ÷ without. */
    readonly metricsRatio?: Spread;
    /** CPU with event streams and a webhook ÷ without. */
    readonly eventsRatio?: Spread;
  }[];
}

/**
 * Allocations for new VMs over HTTP, interleaved between a raw server and ippool, so that noise affects both. Every round
 * uses new processes: the pool does not grow from round to round, and the result does not depend on the decisions of the
 * compiler in one process.
 */
async function measure(options: Options, progress: Progress): Promise<Result> {
  const { rounds, seconds, warmUp, connections: steps = CONNECTIONS, auth, metrics, events } = options;
  const slices = options.quick ? 1 : SLICES;
  const servers = new Servers(options.folder);
  try {
    const load = await servers.startLoad();
    const loads = [
      ...steps.map((connections) => ({ connections, reconnect: false })),
      ...(steps.includes(RECONNECTING) ? [{ connections: RECONNECTING, reconnect: true }] : []),
    ];
    const samples = loads.map((step) => ({
      ...step,
      raw: [] as Sample[],
      ippool: [] as Sample[],
      token: [] as Sample[],
      uncounted: [] as Sample[],
      events: [] as Sample[],
    }));
    for (let round = 1; round <= rounds; round++) {
      const start = (...args: string[]) =>
        servers.start('ippool', { args: ['--network', NETWORK, ...args], pin: true });
      const running: (readonly [Kind, BenchServer])[] = [
        ['raw', await servers.start('raw', { pin: true })],
        ['ippool', await start()],
      ];
      if (metrics) running.push(['uncounted', await start('--metrics-port', 'off')]);
      if (auth) running.push(['token', await withToken(await start())]);
      const told = events ? await start('--webhook-allow', '127.0.0.1') : undefined;
      const audience = told && (await startAudience(told));
      if (told) running.push(['events', told]);
      for (const [kind, server] of running) {
        progress(`round ${round} of ${rounds}: warming up ${kind}`);
        // The first scrape loads code, after which others are compiled again, and begins to observe the event loop.
        if (metrics && kind === 'ippool') await (await fetch(`${server.url}/metrics`)).text();
        await measureLoad(load, server, warmUp);
      }
      for (const { connections, reconnect, ...of } of samples) {
        // Accepting and closing connections is other code, which has to be compiled too.
        if (reconnect) {
          for (const [, server] of running) {
            await measureLoad(load, server, { ...warmUp, requests: warmUp.requests / 4, reconnect });
          }
        }
        for (let slice = 0; slice < slices; slice++) {
          for (const [kind, server] of slice % 2 === 0 ? running : [...running].reverse()) {
            progress(`round ${round} of ${rounds}: ${kind}, ${connections} connections`);
            const part = { connections, reconnect, seconds: seconds / slices, requests: MAX_REQUESTS / slices };
            of[kind].push(await measureLoad(load, server, part));
          }
        }
      }
      if (audience && Object.values(audience.received()).includes(0)) throw new Error('nobody was told anything');
      audience?.close();
      for (const [, server] of running) await server.stop();
    }
    return {
      rounds,
      seconds,
      slices,
      warmUp,
      pinned: servers.pinned,
      steps: samples.map(({ connections, reconnect, raw, ippool, token, uncounted, events: told }) => ({
        connections,
        reconnect,
        servers: {
          raw: sampleSpread(raw),
          ippool: sampleSpread(ippool),
          ...(auth && { token: sampleSpread(token) }),
          ...(metrics && { uncounted: sampleSpread(uncounted) }),
          ...(events && { events: sampleSpread(told) }),
        },
        cpuRatio: ratio(ippool, raw, 'cpu'),
        rateRatio: ratio(ippool, raw, 'rate'),
        ...(auth && { tokenRatio: ratio(token, ippool, 'cpu') }),
        ...(metrics && { metricsRatio: ratio(ippool, uncounted, 'cpu') }),
        ...(events && { eventsRatio: ratio(told, ippool, 'cpu') }),
      })),
    };
  } finally {
    servers.close();
  }
}

function labelOf(connections: number, reconnect: boolean): string {
  return formatNumber(connections, 0) + (reconnect ? ', new' : '');
}

const spreadsIn = (servers: Result['steps'][number]['servers']) => Object.entries(servers) as [Kind, SampleSpread][];

/** Creates an admin, whose token the load sends. */
async function withToken(server: BenchServer): Promise<BenchServer> {
  const response = await fetch(`${server.url}/api/v1/tokens`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ name: 'bench', role: 'admin' }),
  });
  const { secret } = (await response.json()) as { secret: string };
  const url = new URL(server.url);
  url.password = secret;
  return { ...server, url: url.href };
}

function tables({ rounds, seconds, slices, warmUp, pinned, steps }: Result): Table[] {
  const percent = ({ median }: Spread) => (Number.isNaN(median) ? '–' : `${formatNumber(median * 100, 0)} %`);
  return [
    {
      title: 'POST /api/v1/ip/allocate, a new VM each time, one request at a time on each connection',
      head: ['connections', 'server', 'requests/s', 'p50 ms', 'p99 ms', 'CPU µs/request', 'server busy', 'load busy'],
      rows: steps.flatMap(({ connections, reconnect, servers }) =>
        spreadsIn(servers).map(([kind, { rate, p50, p99, cpu, busy, loadBusy }]) => {
          return [
            labelOf(connections, reconnect),
            kind,
            formatSpread(rate, 0),
            formatSpread(p50, 2),
            formatSpread(p99, 2),
            formatSpread(cpu, 1),
            percent(busy),
            percent(loadBusy),
          ];
        }),
      ),
      notes: [
        `raw: node:http that parses and answers the same JSON and keeps nothing. ippool: the built server; every answer is on the disk (O_DSYNC).`,
        'Connections are kept alive, except in the rows marked "new": there, each request has its own connection, as with curl.',
        `Median (lowest–highest) of ${rounds} interleaved rounds of ${seconds} s each, in ${slices} slices whose order alternates, after a warm-up of ${formatNumber(warmUp.requests, 0)} requests (${warmUp.seconds} s at most); fresh processes every round.`,
        `CPU: the whole server process, all threads, user and system. ${pinning(pinned)}`,
      ],
    },
    {
      title: 'ippool ÷ raw',
      head: [
        'connections',
        'CPU per request',
        'requests/s',
        ...(steps[0]?.tokenRatio ? ['CPU with a token ÷ without'] : []),
        ...(steps[0]?.metricsRatio ? ['CPU with metrics ÷ without'] : []),
        ...(steps[0]?.eventsRatio ? ['CPU with event streams and a webhook ÷ without'] : []),
      ],
      rows: steps.map(({ connections, reconnect, cpuRatio, rateRatio, tokenRatio, metricsRatio, eventsRatio }) => [
        labelOf(connections, reconnect),
        formatSpread(cpuRatio, 2),
        formatSpread(rateRatio, 2),
        ...(tokenRatio ? [formatSpread(tokenRatio, 2)] : []),
        ...(metricsRatio ? [formatSpread(metricsRatio, 3)] : []),
        ...(eventsRatio ? [formatSpread(eventsRatio, 2)] : []),
      ]),
      notes: [
        'Goals: with 64 connections 1.5 times the CPU of the raw server at most, with one 4 times; with a token 1.15 times the CPU of the same server without; with metrics 1.03 times; with ten event streams and a webhook 1.1 times.',
      ],
    },
  ];
}

export const http: Suite<Result> = { measure, tables };
