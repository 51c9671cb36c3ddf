import assert from 'node:assert/strict';
import type { AppOptions } from '../../../support/app.ts';
import { startSite } from '../../../support/site.ts';

export const BLUE = { subnets: ['fd50::/64', '10.50.0.0/29'], exclude_ips: ['10.50.0.1'] };

export interface Workload {
  readonly workload_id: string;
  readonly ips: readonly string[];
  readonly owner: string;
  readonly references: readonly { readonly workload_id: string; readonly cluster: string }[];
}

/** A site, and the calls that a cluster of OVN-Kubernetes sends to it. */
export async function startOvn(options?: AppOptions) {
  const site = await startSite(options);
  const cluster = (name: string, { network = 'blue', secret = '' } = {}) => {
    const send = async (method: 'get' | 'put' | 'post' | 'delete', path: string, body?: object) => {
      const call = site.api[method](`/ovn/v1/networks/${network}/clusters/${name}${path}`);
      if (secret !== '') call.set('Authorization', `Bearer ${secret}`);
      const response = await call.send(body);
      const { status, type, headers } = response;
      if (status >= 400) assert.equal(type, 'application/problem+json');
      return { status, headers, body: response.body as Workload & { readonly detail: string } };
    };
    return {
      send,
      register: (body: object = BLUE) => send('put', '', body),
      deregister: () => send('delete', ''),
      allocate: (workload_id: string, more: object = {}) => send('post', '/allocations', { workload_id, ...more }),
      release: (workload: string) => send('delete', `/allocations/${encodeURIComponent(workload)}`),
      list: async (query = '') =>
        (await send('get', `/allocations${query}`)).body as unknown as { references: Workload[]; continue: string },
    };
  };
  return { ...site, cluster, east: cluster('east'), west: cluster('west') };
}

/** As {@link startOvn}, with `blue` registered by both clusters. */
export async function startBlue(options?: AppOptions) {
  const site = await startOvn(options);
  for (const each of [site.east, site.west]) assert.equal((await each.register()).status, 204);
  return site;
}
