import { startVmSite } from '../../server/http/vms/site.ts';
import { cniBody } from '../../support/cni-body.ts';

export const TEAM = { team: 'web' };

/** As many labels as a user may set. */
export const FULL = Object.fromEntries(Array.from({ length: 32 }, (_, index) => [`key-${index}`, 'x']));

/** A site with the calls of every feature that sets marks. */
export async function startMarkSite() {
  const site = await startVmSite({ hasNetbox: true });
  const ovn = (method: string, path: string, body?: object) =>
    site.api[method](`/ovn/v1/networks/blue/clusters/${path}`).send(body);
  return {
    ...site,
    ovn,
    register: (cluster: string) => ovn('put', cluster, { subnets: ['10.50.0.0/28'] }),
    netbox: (method: string, path: string, body?: object) => site.api[method](`/netbox/api/ipam/${path}`).send(body),
    cni: (command: string, host: string, args = '') =>
      site.api
        .post(`/cni/v2/${command}`)
        .set({ 'CNI-Host': host, 'CNI-ContainerID': 'c1', 'CNI-Ifname': 'eth0', 'CNI-Args': args })
        .send(cniBody({ cniVersion: '1.1.0', name: 'vms', ipam: { type: 'ippool', network: 'lan' } })),
    all: async (path = '/allocations') => (await site.get(path)).body,
  };
}

export type MarkSite = Awaited<ReturnType<typeof startMarkSite>>;

const rowOf = ({ network_id, ip, vm_id, nic }, change: object) => ({ network_id, ip, vm_id, nic, ...change });

/** The requests that change the labels, tags, or description of a VM's allocation. */
export const EDITS = {
  PATCH: (site: MarkSite, { id }, change: object) => site.patch(`/allocations/${id}`, change),
  'a repeated POST': (site: MarkSite, allocation, change: object) =>
    site.post('/allocations', rowOf(allocation, change)),
  'a claim': (site: MarkSite, allocation, change: object) =>
    site.post('/allocations', rowOf(allocation, { ...change, claim: true })),
  'a bulk request': (site: MarkSite, allocation, change: object) =>
    site.post('/allocations/bulk', { requests: [rowOf(allocation, change)], atomic: true }),
  'an import': (site: MarkSite, allocation, change: object) =>
    site.post('/import', { allocations: [rowOf(allocation, change)] }),
};
