import { Agent, request as httpRequest } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { readPlan } from '../../../src/cli/input/plan-file.ts';
import { Client } from '../../../src/client/client.ts';
import type { Servers } from '../servers.ts';

/** Changes a second. */
export const RATE = 500;
const SMALL_ISP = fileURLToPath(new URL('../../../config/plans/small-isp.yaml', import.meta.url));

export interface Applied {
  readonly name: string;
  /** Networks and containers that were added, and requirements without room. */
  readonly added: number;
  readonly unsatisfied: number;
  /** Milliseconds. */
  readonly time: number;
  /** Of the changes elsewhere: how many succeeded in a second, how many failed, and the slowest in milliseconds. */
  readonly rate: number;
  readonly failed: number;
  readonly slowest: number;
}

/**
 * Makes and applies plans on a server that allocates {@link RATE} addresses a second in another network.
 *
 * @param pauseMs before, between, and after the two steps
 */
export async function applyUnderLoad(servers: Servers, count: number, pauseMs: number): Promise<Applied[]> {
  const server = await servers.start('ippool', { pin: false, args: ['--network', '172.16.0.0/12'] });
  const client = new Client({ server: server.url });
  const plans = {
    "DotMac's small_isp": readPlan(SMALL_ISP),
    'many /28': {
      container: '10.64.0.0/10',
      requirements: Array.from({ length: count }, () => ({ prefix_length: 28 })),
    },
  };
  const all: Applied[] = [];
  for (const [name, request] of Object.entries(plans)) {
    const stop = startChanges(server.url);
    try {
      await setTimeout(pauseMs);
      const { id } = await client.plans.create(request);
      await setTimeout(pauseMs); // the state moves on between the plan and its application
      const before = performance.now();
      const { blocks, unsatisfied } = await client.plans.apply(id);
      const time = performance.now() - before;
      await setTimeout(pauseMs);
      all.push({ name, added: blocks.length, unsatisfied: unsatisfied.length, time, ...(await stop()) });
    } finally {
      await stop();
    }
  }
  await server.stop();
  return all;
}

/** Sends by the clock, not after each response, so that a stall of the server does not lower the load. */
function startChanges(url: string) {
  // With a connection for each request, a busy machine would never catch up.
  const agent = new Agent({ keepAlive: true, maxSockets: 32 });
  const began = performance.now();
  const sent: Promise<unknown>[] = [];
  let [failed, slowest] = [0, 0];
  const send = async () => {
    const before = performance.now();
    if ((await allocate(url, agent, `vm-${began}-${sent.length}`)) !== 201) failed++;
    slowest = Math.max(slowest, performance.now() - before);
  };
  const seconds = () => (performance.now() - began) / 1000;
  const timer = setInterval(() => {
    for (const due = seconds() * RATE; sent.length < due;) sent.push(send());
  }, 2);
  return async () => {
    clearInterval(timer);
    await Promise.all(sent);
    agent.destroy();
    return { rate: (sent.length - failed) / seconds(), failed, slowest };
  };
}

/** Returns the status; undefined: there was no response. */
function allocate(url: string, agent: Agent, vm_id: string): Promise<number | undefined> {
  return new Promise((resolve) => {
    httpRequest(`${url}/api/v1/ip/allocate`, { agent, method: 'POST', headers: { 'Content-Type': 'application/json' } })
      .on('response', (response) => resolve(response.resume().statusCode))
      .on('error', () => resolve(undefined))
      .end(JSON.stringify({ vm_id }));
  });
}
