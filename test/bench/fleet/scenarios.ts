import { randomUUID } from 'node:crypto';
import { sleep } from '../../../src/base/timing/retry.ts';
import { cpuMicroseconds, peakMiB } from '../machine.ts';
import type { Site } from './site.ts';

/** The figures of one round, by the names of their rows. */
export type Figures = Record<string, number>;

/** By then, every agent has the last change of a name; milliseconds. */
const NAMES_MS = 2000;

/** All agents connect for the first time, lose the service, and see their network change. */
export async function measureAgents(site: Site): Promise<Figures> {
  const first = await measureRush(site, 'first connection', () => site.connect('current'));
  await site.learnNames();
  const restart = await measureRestart(site, 'restart');
  const data = await measureData(site);
  const { mtu } = await site.admin.networks.get('default');
  const edit = await measureRush(site, 'new MTU', () =>
    Promise.all([site.reconnected(), site.admin.networks.update('default', { mtu: mtu === 1400 ? 1500 : 1400 })]),
  );
  await site.realAgentsInStep();
  await site.realAgentsComplete();
  site.disconnect();
  const memory = {
    'peak memory of the service, MiB': peakMiB(site.server.pid),
    'peak memory of a real agent, MiB': Math.max(...site.agents.map(({ pid }) => peakMiB(pid))),
  };
  return { ...first, ...restart, ...edit, ...data, ...memory };
}

/** Agents of version 0.1.0 ask for all names, and all return at the same moment. */
export async function measureOldAgents(site: Site): Promise<Figures> {
  await site.connect('0.1.0');
  const figures = await measureRestart(site, 'restart with 0.1.0 agents');
  site.disconnect();
  return figures;
}

/** The longest wait of a start in milliseconds, while all agents connect to a server that has just started. */
export async function longestWait(site: Site): Promise<number> {
  await site.restart();
  const waits = await site.startsDuring(() => site.connect('current'));
  site.disconnect();
  return Math.max(...waits);
}

/** The service's CPU milliseconds for each start, at ten a second, including all that it does for its agents meanwhile. */
export async function cpuPerStart(site: Site, ms: number): Promise<number> {
  const before = cpuMicroseconds(site.server.pid);
  const waits = await site.startsDuring(() => sleep(ms));
  return (cpuMicroseconds(site.server.pid) - before) / 1000 / waits.length;
}

async function measureRestart(site: Site, name: string): Promise<Figures> {
  const killedAt = performance.now();
  const reconnected = site.reconnected();
  await site.restart();
  return measureRush(site, name, () => Promise.all([reconnected, site.realAgentsInStep()]), killedAt);
}

async function measureRush(
  site: Site,
  name: string,
  rush: () => Promise<unknown>,
  began = performance.now(),
): Promise<Figures> {
  const before = cpuMicroseconds(site.server.pid);
  const waits = await site.startsDuring(rush);
  return {
    [`${name}: longest start, ms`]: Math.max(...waits),
    [`${name}: all in step, s`]: (performance.now() - began) / 1000,
    [`${name}: CPU of the service, s`]: (cpuMicroseconds(site.server.pid) - before) / 1e6,
  };
}

async function measureData(site: Site): Promise<Figures> {
  await sleep(NAMES_MS);
  const own = await site.learnNames();
  const standIn = site.standIns.at(-1)!;
  const sentDuring = async (work: () => Promise<unknown>) => {
    let { bytes } = standIn;
    const before = bytes;
    await work();
    do {
      ({ bytes } = standIn);
      await sleep(NAMES_MS);
    } while (standIn.bytes > bytes);
    return (bytes - before) / own;
  };
  return {
    'data for an agent that has missed nothing ÷ its own VMs': await sentDuring(() => {
      standIn.disconnect();
      return site.reconnected([standIn]);
    }),
    'data after a new description ÷ its own VMs': await sentDuring(async () => {
      await site.admin.networks.update('default', { description: randomUUID() });
      await sleep(5 * site.standIns.length); // the service ends outdated feeds one after another
    }),
  };
}
