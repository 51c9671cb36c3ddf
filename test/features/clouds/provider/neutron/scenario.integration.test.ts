import { describe } from 'node:test';
import { NEUTRON } from '../../../../../src/features/clouds/provider/neutron/type.ts';
import { missingChroot } from '../../../../support/programs/chroot.ts';
import { type ChangeableSite, describeScenario } from '../site-scenario.ts';
import { OpenStack } from './openstack.ts';

/** Ten subnets to a network. It has no routers, as a site with provider networks only, so that floating IPs are unknown to it. */
async function open(): Promise<ChangeableSite> {
  const site = await OpenStack.start({ pageSize: 20, hasRouters: false });
  await site.publish(['One']);
  const project_id = await site.create(site.keystone, 'project', { name: 'site' });
  await site.addUser('reader', 'reader', [project_id]);
  const ids = new Map<string, string>();
  /** Creates what it does not know by this key, or else changes it. Resolves with its id. */
  const put = async (kind: string, key: string | number, fixed: object, changeable?: object): Promise<string> => {
    const id = ids.get(`${kind} ${key}`);
    if (id !== undefined && changeable) {
      await site.send('PUT', `${site.neutron}/${kind}s/${id}`, { [kind]: changeable });
    }
    const known = id ?? (await site.create(site.neutron, kind, { project_id, ...fixed, ...changeable }));
    ids.set(`${kind} ${key}`, known);
    return known;
  };
  return {
    type: NEUTRON,
    settings: { projects: 'site' },
    environment: site.variablesOf('reader', 'site'),
    async put(subnets) {
      for (const { number, name, cidr, gateway, addresses } of subnets) {
        const network_id = await put('network', Math.floor(number / 10), {});
        await put('subnet', number, { network_id, cidr, ip_version: 4, gateway_ip: gateway }, { name });
        for (const { ip, mac } of addresses) {
          await put('port', ip, { network_id, fixed_ips: [{ ip_address: ip }] }, { mac_address: mac });
        }
      }
    },
    remove: ({ number }) => site.send('DELETE', `${site.neutron}/subnets/${ids.get(`subnet ${number}`)}`),
    close: () => site.chroot.stop(),
  };
}

describe('OpenStack', { skip: missingChroot('openstack') }, () => {
  describeScenario('Neutron and Keystone of Debian', open, { resize: 'Neutron cannot change the CIDR of a subnet' });
});
