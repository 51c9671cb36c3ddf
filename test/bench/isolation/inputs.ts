import type { Servers } from '../servers.ts';
import type { Progress } from '../suite.ts';
import { HEAP_MIB } from './growth.ts';
import { type NamedSample, requestsOf, type Samples } from './sample.ts';
import { startSite } from './site.ts';
import { type Failure, failureOf, Meter } from './waits.ts';

/** What one request costs, or why that is unknown. */
export type Cost = { readonly cpu: number; readonly bytes: number } | Failure;

/** A request whose body can be large, at its usual size and at ten times that. */
export interface Input {
  readonly name: string;
  readonly usual: Cost;
  readonly tenfold: Cost;
}

/**
 * Sends the samples whose body depends on the share, to servers with few networks and a heap of {@link HEAP_MIB}.
 *
 * @param share of the documented limits, which the larger requests have
 */
export async function measureInputs(
  servers: Servers,
  samplesOf: (share: number) => Samples,
  share: number,
  quick: boolean,
  progress: Progress,
): Promise<Input[]> {
  const start = async (part: number) => {
    const networks = Math.max(100, Math.ceil(part * 1000));
    const large = Math.ceil(part * 100_000);
    const site = { networks, each: 1, large, heapMiB: HEAP_MIB, isComplete: true };
    return new Meter(await startSite(servers, site), quick);
  };
  const small = await start(share / 10);
  const large = await start(share);
  const smaller = new Map(requestsOf(samplesOf(share / 10)).map((request) => [request.name, request]));
  const bodyOf = ({ sample }: NamedSample) => JSON.stringify(sample.body?.());
  const inputs: Input[] = [];
  for (const request of requestsOf(samplesOf(share))) {
    const { name } = request;
    const usual = smaller.get(name);
    if (!usual || bodyOf(usual) === bodyOf(request)) continue;
    progress(`${name}, at two sizes`);
    inputs.push({ name, usual: await costOf(small, usual, quick), tenfold: await costOf(large, request, quick) });
  }
  await Promise.all([small.stop(), large.stop()]);
  return inputs;
}

async function costOf(meter: Meter, request: NamedSample, quick: boolean): Promise<Cost> {
  const outcome = await meter.request(request, () => meter.server.ask(quick ? 'used' : 'heap'));
  if ('failure' in outcome) return outcome;
  return meter.server.ask('peak').then((bytes) => ({ cpu: outcome.cpu, bytes }), failureOf);
}
