import type { TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Seen, SightingReport } from '../../../../src/api/schemas/sightings.ts';
import { macOf, startSite } from '../hosts/site.ts';

export const HOUR_MS = 3_600_000;

/** 10.9.0.HOST with the MAC of `vmMAC`. */
export const device = (host: number, mac: number) => ({ vrf: 'default', ip: `10.9.0.${host}`, mac: macOf(mac) });
export const seen = (host: number, mac: number, age = 0): Seen => ({ ...device(host, mac), source: 'neighbor', age });

/** The network 10.9.0.2 to 10.9.0.6, with two hosts whose agents have begun to observe. */
export async function startObservedSite(t: TestContext) {
  const site = await startSite(t);
  const { app, admin } = site;
  const observing = async (number: number) => {
    const agent = await site.register(number);
    /** Reports ten seconds later, and returns the devices to look for. */
    const tell = async (report: SightingReport) => {
      await nextTurn();
      app.pass(10_000);
      return (await agent.client.hosts.reportSightings(`hv${number}`, report)).check;
    };
    await tell({});
    return { ...agent, tell, see: (...all: Seen[]) => tell({ seen: all }) };
  };
  let vms = 0;
  const allocate = (more: object = {}) => admin.allocations.create({ network: 'lan', vm_id: `new${vms++}`, ...more });
  /** Allocates until the network is exhausted, and returns the last octets. */
  const fill = async (more?: object): Promise<number[]> => {
    const allocation = await allocate(more).catch((error) =>
      error.code === 'pool_exhausted' ? undefined : Promise.reject(error),
    );
    return allocation ? [Number(allocation.ip.split('.')[3]), ...(await fill(more))] : [];
  };
  const drift = async () => {
    const all: string[] = [];
    for await (const { severity, kind, subject } of admin.drift.list()) all.push(`${severity} ${kind} ${subject}`);
    return all;
  };
  return { ...site, hv1: await observing(1), hv2: await observing(2), allocate, fill, drift };
}
