import assert from 'node:assert/strict';
import type { DeclaredVm, Vm } from '../../../../src/api/schemas/vms.ts';
import { anonymous } from '../../../../src/server/http/access.ts';
import type { Scope } from '../../../../src/core/engine/scope/scope.ts';
import type { AppOptions } from '../../../support/app.ts';
import { startSite, type TypedResponse, V1 } from '../../../support/site.ts';

export const MAC = '52:54:00:00:00:01';
export const OTHER_MAC = '52:54:00:00:00:02';

/** A NIC in `lan`, unless `more` says otherwise. */
export const nic = (name: string, more: object = {}) => ({ name, networks: ['lan'], ...more });

/** The addresses of each NIC, by its name. */
export const ipsOf = ({ nics }: Vm) =>
  Object.fromEntries(nics.map((each) => [each.name, each.addresses.map(({ ip }) => ip)]));

/** A site with the networks `lan` (10.1.0.0/24), `lan6`, and `wan` (10.2.0.0/24). `limit` restricts later requests. */
export async function startVmSite(options: AppOptions = {}) {
  let limits: Partial<Scope> = {};
  const site = await startSite({
    cidr: '10.1.0.0/24',
    name: 'lan',
    identify: (request, id) => ({ ...anonymous(request, id), ...limits }),
    ...options,
  });
  const lan6 = await site.add('fd00:1::/64', { name: 'lan6', gateway: 'first' });
  const wan = await site.add('10.2.0.0/24', { name: 'wan', gateway: 'first' });
  const put = async (path: string, body: object): Promise<TypedResponse<DeclaredVm>> =>
    site.api.put(`${V1}/vms/${path}`).send(body);
  return {
    ...site,
    lan6,
    wan,
    put,
    limit: (scope: Partial<Scope>) => void (limits = scope),
    /** A PUT that must succeed. */
    declare: async (path: string, nics: object[], more: object = {}) => {
      const { status, body, text } = await put(path, { nics, ...more });
      assert.ok(status === 200 || status === 201, text);
      return body;
    },
    vm: async (path: string) => (await site.get<Vm>(`/vms/${path}`)).body,
  };
}
