import type { ProviderType } from '../provider.ts';
import { secretSetting } from '../secret-setting.ts';
import { listSetting, textSetting } from '../setting.ts';
import { Keystone } from './keystone.ts';
import { neutronProvider } from './provider.ts';

/** The networks, subnets, ports, and floating IPs of OpenStack. */
export const NEUTRON: ProviderType = {
  name: 'neutron',
  settings: {
    credentials: 'the name of a secret that contains an openrc file; default: the OS_* environment variables',
    regions: 'comma-separated regions; default: OS_REGION_NAME, or else all',
    projects: 'comma-separated project names or IDs; default: all that the credentials may read',
    allocator:
      'who picks the addresses in a subnet that ippool creates: ippool, or neutron with its DHCP; default: ippool',
  },
  create: (settings, context) =>
    neutronProvider(
      new Keystone(secretSetting(settings, 'credentials'), context),
      {
        regions: listSetting(settings, 'regions', /^.+$/, 'comma-separated regions, such as RegionOne'),
        projects: listSetting(settings, 'projects', /^.+$/, 'comma-separated project names or IDs'),
      },
      textSetting(settings, 'allocator', /^(?:ippool|neutron)$/, 'ippool or neutron') === 'neutron'
        ? 'neutron'
        : 'ippool',
    ),
};
