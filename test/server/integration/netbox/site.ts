import assert from 'node:assert/strict';
import type { AppOptions } from '../../../support/app.ts';
import { startSite } from '../../../support/site.ts';

/** A site with the NetBox API. Its network `default` is 172.16.0.0/24. */
export async function startNetbox(options: AppOptions = {}) {
  const site = await startSite({ hasNetbox: true, ...options });
  /** Paths are below /ipam. */
  const clientWith = (secret?: string) => {
    const send = (method: string, path: string, body?: object) => {
      const call = site.api[method.toLowerCase()](`/netbox/api/ipam${path}`);
      if (secret !== undefined) call.set('Authorization', `token ${secret}`);
      return call.set('Content-Type', 'application/json; charset=UTF-8').send(body && JSON.stringify(body));
    };
    /** Resolves with the body of a response that has this status. */
    const expect = async (status: number, method: string, path: string, body?: object) => {
      const response = await send(method, path, body);
      assert.equal(response.status, status, `${method} ${path}: ${response.text}`);
      return response.body;
    };
    const list = async (path: string) => (await expect(200, 'GET', path)).results;
    return {
      send,
      expect,
      list,
      create: (path: string, body: object = {}) => expect(201, 'POST', path, body),
      addresses: async (query = '') => (await list(`/ip-addresses/?${query}`)).map(({ address }) => address),
      prefixId: async (cidr: string) => (await list(`/prefixes/?prefix=${cidr}`))[0].id,
    };
  };
  return { ...site, clientWith, netbox: clientWith() };
}
