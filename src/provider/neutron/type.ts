import type { ProviderType } from '../provider.ts';
import { secretSetting } from '../secret-setting.ts';
import { listSetting, textSetting } from '../setting.ts';
import { Keystone } from './keystone.ts';
import { neutronProvider } from './provider.ts';

/** The networks, subnets, ports, and floating IPs of OpenStack. */
export const NEUTRON: ProviderType = {
  name: 'neutron',
  settings: {
    credentials: 'the name of a secret that is an openrc file; default: the variables OS_* of the environment',
    regions: 'with commas between them; default: OS_REGION_NAME, or else all',
    projects: 'names or ids with commas between them; default: all that the credentials may read',
    allocator:
      'who picks the addresses in a subnet that ippool creates: ippool, or neutron with its DHCP; default: ippool',
  },
  create: (settings, context) =>
    neutronProvider(
      new Keystone(secretSetting(settings, 'credentials'), context),
      {
        regions: listSetting(settings, 'regions', /^.+$/, 'regions with commas between them, such as RegionOne'),
        projects: listSetting(settings, 'projects', /^.+$/, 'names or ids of projects with commas between them'),
      },
      textSetting(settings, 'allocator', /^(?:ippool|neutron)$/, 'ippool or neutron') === 'neutron'
        ? 'neutron'
        : 'ippool',
    ),
};
