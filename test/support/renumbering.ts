import assert from 'node:assert/strict';
import type { Renumbering } from '../../src/api/schemas/renumberings.ts';
import type { Client } from '../../src/client/client.ts';
import type { AppOptions } from './app.ts';
import { startSite } from './site.ts';
import { until } from './until.ts';

export const PATH = '/networks/default/renumbering';

/** `default` is 10.1.0.0/24 with vm-1 and vm-2; `new` is 10.2.0.0/24 and empty. @param settings of `new` */
export async function startRenumberable(settings: object = {}, options: AppOptions = {}) {
  const site = await startSite({ cidr: '10.1.0.0/24', ...options });
  const target = await site.add('10.2.0.0/24', { name: 'new', gateway: 'first', ...settings });
  for (const vm_id of ['vm-1', 'vm-2']) await site.give({ network: 'default', vm_id, host: 'hv-1' });
  /** Lets the job make a pass, and returns the progress. */
  const work = async (path = PATH) => {
    site.pass(10_000);
    await site.renumberingJob.run();
    return (await site.get<Renumbering>(path)).body;
  };
  return {
    ...site,
    target,
    work,
    begin: async (more: object = {}) => {
      const { status, text } = await site.post(PATH, { to: 'new', ...more });
      assert.equal(status, 200, text);
      return work();
    },
    confirm: (...vm_ids: string[]) => site.post<Renumbering>(`${PATH}/confirm`, { vm_ids }),
    /** The address that a hook gets which names the old network. */
    hook: async (vm_id: string) => (await site.post('/ip/allocate', { vm_id })).body.ip,
    ipsOf: (vm: string) => site.ips(`?vm_id=${vm}`),
  };
}

/** Gives a running server VMs in `default`, and the empty network `new`. */
export async function fillForRenumbering(client: Client, count: number): Promise<void> {
  await client.networks.add({ cidr: '10.2.0.0/16', name: 'new' });
  const requests = Array.from({ length: count }, (_, nth) => ({ network: 'default', vm_id: `vm-${nth}` }));
  await client.allocations.bulk({ requests, atomic: true });
}

/** Polls the renumbering of `default` until it has got far enough. */
export function untilRenumbering(client: Client, isReached: (progress: Renumbering) => boolean) {
  let progress: Renumbering;
  const reached = async () => {
    progress = await client.renumberings.get('default');
    return isReached(progress) && progress;
  };
  return until(String(isReached), reached, { everyMs: 20, details: () => JSON.stringify(progress) });
}
