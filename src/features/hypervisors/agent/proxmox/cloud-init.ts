// The static addresses that Proxmox passes to a guest through cloud-init.
import type { Vm } from '../../../../client/client.ts';
import { readOwnAddresses } from '../../../../base/linux/own-addresses.ts';
import { renderConfig } from '../../guest/render.ts';
import { withDefaultResolvers } from '../../guest/resolvers.ts';
import type { WarnAboutGuest } from '../../guest/settings.ts';
import type { AddressBook } from '../address-book.ts';
import type { VrfAddress } from '../record.ts';
import { isInNetwork, type ProxmoxGuest } from './guests.ts';

/** The arguments of `qm set` that give a guest its addresses, one on each line. */
export function ipconfigArguments(vm: Vm, guest: ProxmoxGuest, book: AddressBook, warn: WarnAboutGuest): string {
  const { name = null, nameserver } = guest.config.options;
  // A NIC that has changed its bridge or VLAN may still have addresses in the former network, which are left out.
  const bound = guest.nics.flatMap(({ device, mac, binding }) =>
    vm.nics
      .filter((nic) => nic.mac === mac)
      .map((nic) => {
        const addresses = nic.addresses.filter((address) => book.isInBinding(binding, address));
        return { ...nic, name: device, addresses };
      }),
  );
  const nics = nameserver === undefined ? withDefaultResolvers(bound, (place) => defaultResolvers(book, place)) : bound;
  const { text, warnings } = renderConfig({ ...vm, hostname: name, nics }, 'proxmox');
  for (const warning of warnings) warn(warning);
  return text.replaceAll(/^(\w+): /gm, '--$1\n');
}

/** Returns the resolvers that DHCP announces in a network without DNS servers: this node, and then other hosts of the network. */
function defaultResolvers({ segments }: AddressBook, place: VrfAddress): string[] {
  const network = segments
    .find((each) => each.includes(place))
    ?.networks.find(({ cidr }) => isInNetwork(cidr, place.ip));
  if (!network) return [];
  const own = readOwnAddresses().find(({ ip }) => isInNetwork(network.cidr, ip));
  return [...(own ? [own.ip] : []), ...(network.other_resolvers ?? [])];
}
