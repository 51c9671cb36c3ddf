import { type GuestInterface, type GuestNetworking, interfaceNumberIn, onlyAddress, refuseTwin } from './guest.ts';
import { deviceNumberOf } from './names.ts';
import { defaultRoutesOf, type WarnAboutGuest, withPrefix } from './settings.ts';

/** Options of a Proxmox VM, as `qm config` prints them. `ipconfigN` configures the device `netN`. */
export function renderProxmox(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  const { interfaces, nicNames } = guest;
  const hasDeviceNames = nicNames.every((name) => /^net(?:0|[1-9]\d?)$/.test(name));
  const lines = interfaces.map((nic) => {
    refuseTwin(nic, interfaces);
    const four = onlyAddress(nic, 4, 'proxmox');
    const six = onlyAddress(nic, 6, 'proxmox');
    const values = { ip: four && withPrefix(four), gw: nic.gateway4, ip6: six && withPrefix(six), gw6: nic.gateway6 };
    const pairs = Object.entries(values).flatMap(([key, value]) => (value === undefined ? [] : `${key}=${value}`));
    const number = hasDeviceNames ? nic.name.slice('net'.length) : deviceNumberOf(guest, nic, warn, renamingOf(nic));
    return `ipconfig${number}: ${pairs.join(',')}`;
  });

  const servers = [...new Set(interfaces.flatMap(({ dnsServers }) => dnsServers))];
  const domains = searchDomainsOf(guest, warn);

  if (interfaces.some(({ routes, mtu }) => routes.length > 0 || mtu !== undefined)) {
    warn('The format proxmox leaves out the routes and the MTU');
  }
  if (interfaces.some(({ ntpServers }) => ntpServers.length > 0)) warn('The format proxmox leaves out the NTP servers');
  if (interfaces.some((nic) => defaultRoutesOf(nic).some(({ via }) => nic.onLink.includes(via)))) {
    warn(
      'The format proxmox cannot mark a gateway as on the link, which some guests need: pass the format cloud-init to qm set --cicustom',
    );
  }

  return [
    ...lines,
    ...(servers.length === 0 ? [] : [`nameserver: ${servers.join(' ')}`]),
    ...(domains.length === 0 ? [] : [`searchdomain: ${domains.join(' ')}`]),
  ];
}

/**
 * Offers a declared NIC the name of its device, because a declaration cannot list an earlier NIC that gets its address elsewhere. A NIC
 * that is renamed keeps only the addresses that the declaration names.
 */
function renamingOf({ name, isDeclared, addresses }: GuestInterface): string {
  if (!isDeclared) return '';
  const places = addresses.map(({ network, ip }) => `,network=${network ?? 'NETWORK'},ip=${ip}`).join('');
  return `, or name each after its device: --nic net${interfaceNumberIn(name) ?? 'N'}${places}`;
}

/**
 * Returns the search domains, but only the first if the VM's name has no dot. Proxmox appends the whole option to such a name, as in
 * `fqdn: db1.a.example b.example` (get_hostname_fqdn in Cloudinit.pm).
 */
function searchDomainsOf({ hostname, interfaces }: GuestNetworking, warn: WarnAboutGuest): string[] {
  const domains = [...new Set(interfaces.flatMap((nic) => nic.domains))];
  if (domains.length < 2 || hostname?.includes('.')) return domains;
  warn(
    `The format proxmox leaves out the search domains ${domains.slice(1).join(', ')}, because Proxmox would append them to the VM's name: give the VM a name with its domain`,
  );
  return domains.slice(0, 1);
}
