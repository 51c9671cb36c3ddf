import type { ProviderType } from '../provider.ts';
import { listSetting } from '../setting.ts';
import { neighborProvider } from './provider.ts';

/** Linux permits 15 bytes (IFNAMSIZ), without slashes, colons, and spaces. */
const INTERFACE = /^[^\s/:]{1,15}$/;

/** The neighbor table of Linux, which ARP and NDP fill. */
export const NEIGHBOR: ProviderType = {
  name: 'neighbor',
  settings: { interfaces: 'comma-separated interface names, such as br0,br1; default: all that have a prefix' },
  create: (settings, context) =>
    neighborProvider(listSetting(settings, 'interfaces', INTERFACE, 'names of interfaces, such as br0,br1'), context),
};
