import { NEUTRON } from '../../../../../src/features/clouds/provider/neutron/type.ts';
import type { WritableSite } from '../writing.ts';
import { type OpenStack, PASSWORD } from './openstack.ts';
import type { Proxy } from './proxy.ts';

/** What the proxy responds for each fault. */
export const STATUS = { throttled: 429, transient: 503, denied: 403 };

/** A new project with one network, and a user of the same name who is a member of it. */
export async function writableNeutron(site: OpenStack, proxy: Proxy, name: string): Promise<WritableSite> {
  const project_id = await site.create(site.keystone, 'project', { name });
  await site.addUser(name, 'member', [project_id]);
  const network_id = await site.create(site.neutron, 'network', { project_id });
  return {
    type: NEUTRON,
    settings: {},
    environment: { ...site.variablesOf(name, name), OS_REGION_NAME: 'One' },
    credentials: [PASSWORD, 'gAAAAA'],
    place: { account: `openstack:${project_id}`, region: 'One', parent: network_id },
    cidr: (n) => `10.8.${n}.0/24`,
    async occupy({ cidrs: [cidr = ''] }) {
      // Of the administrator's project, as in a shared network.
      const fixed_ips = [{ ip_address: cidr.replace('0/24', '9') }];
      const port = await site.create(site.neutron, 'port', { network_id, fixed_ips });
      return () => site.send('DELETE', `${site.neutron}/ports/${port}`);
    },
    fail(fault) {
      proxy.refuse = (_, method) => (method === 'GET' ? undefined : STATUS[fault]);
      return () => (proxy.refuse = undefined);
    },
  };
}
