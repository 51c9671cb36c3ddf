import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import request, { type Response } from 'supertest';
import type { NetworkAllocation } from '../../src/api/schemas/allocations.ts';
import type { Network, NetworkStats } from '../../src/api/schemas/networks.ts';
import { type AppOptions, createTestApp } from './app.ts';

export const V1 = '/api/v1';

/** A response whose body has this shape; only its status is checked. */
export type TypedResponse<T> = Omit<Response, 'body'> & { readonly body: T };

/** The HTTP API of an application in this process, with shortcuts for what most tests call. */
export async function startSite(options: AppOptions = {}) {
  const app = await createTestApp({ random: seededRandom(), keepDeletedMs: 30 * 86_400_000, ...options });
  // Otherwise, supertest listens anew for each request, which takes longer than most requests.
  const server = createServer((incoming, response) => void app.handler(incoming, response))
    .listen(0, '127.0.0.1')
    .unref();
  await once(server, 'listening');
  const api = request(server);
  const post = async <T = NetworkAllocation>(path: string, body: object = {}): Promise<TypedResponse<T>> =>
    api.post(V1 + path).send(body);
  const patch = async <T = NetworkAllocation>(path: string, body: object): Promise<TypedResponse<T>> =>
    api.patch(V1 + path).send(body);
  const get = async <T = NetworkAllocation>(path: string): Promise<TypedResponse<T>> => api.get(V1 + path);
  const remove = (path: string) => api.delete(V1 + path);
  return {
    ...app,
    api,
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    post,
    patch,
    get,
    remove,
    /** Adds a network. */
    add: async (cidr: string, more: object = {}): Promise<Network> => {
      const response = await post<Network>('/networks', { cidr, ...more });
      assert.equal(response.status, 201, response.text);
      return response.body;
    },
    /** Allocates an address and checks that it is new. */
    give: async (body: object): Promise<NetworkAllocation> => {
      const response = await post('/allocations', body);
      assert.equal(response.status, 201, response.text);
      return response.body;
    },
    stats: async (network: string): Promise<NetworkStats> =>
      (await get<NetworkStats>(`/networks/${encodeURIComponent(network)}/stats`)).body,
    /** The addresses in a list. */
    ips: async (query: string): Promise<string[]> => {
      const response = await get<NetworkAllocation[]>(`/allocations${query}`);
      assert.equal(response.status, 200, response.text);
      return response.body.map(({ ip }) => ip);
    },
  };
}

/** Follows the Link headers to the last page. Returns the addresses of each page. */
export async function pagesOf(site: Awaited<ReturnType<typeof startSite>>, first: string): Promise<string[][]> {
  const found: string[][] = [];
  for (let path: string | undefined = first; path !== undefined;) {
    const response: TypedResponse<NetworkAllocation[]> = await site.get<NetworkAllocation[]>(path);
    assert.equal(response.status, 200, response.text);
    found.push(response.body.map(({ ip }) => ip));
    const link: string | undefined = response.get('Link');
    path = link === undefined ? undefined : /^<\/api\/v1([^>]+)>; rel="next"$/.exec(link)?.[1];
    assert.equal(path === undefined, link === undefined, link);
  }
  return found;
}

/** A repeatable sequence of pseudo-random numbers in [0, 1) (the LCG of Numerical Recipes). */
export function seededRandom(seed = 1): () => number {
  let state = seed;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}
