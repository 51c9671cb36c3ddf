import { type GuestInterface, type GuestNetworking, refuseTwin, twinOf } from './guest.ts';
import { guestHostnameOf, interfaceNameOf, isInterfaceName } from './names.ts';
import { defaultRoutesOf, type GuestRoute, linkRouteTo, type WarnAboutGuest, withPrefix } from './settings.ts';

// The formats of cloud-init and netplan. Every text is quoted, because YAML 1.1 reads `no`, `4711`, and some MACs as other types.

/**
 * Renders cloud-init's `network-config`, version 2. The output uses the deprecated `gateway4` and `gateway6`, because cloud-init 22.4 fails
 * on `to: default` and turns `::/0` into `::/64`.
 */
export function renderCloudInit(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  return ethernets(guest, warn, ({ gateway4, gateway6, routes, onLink }) => [
    ...(gateway4 === undefined ? [] : [`gateway4: ${quote(gateway4)}`]),
    ...(gateway6 === undefined ? [] : [`gateway6: ${quote(gateway6)}`]),
    ...cloudInitRoutes(routes, onLink),
  ]);
}

/** The same with default routes, for a current cloud-init, which reports the deprecated keys as a degraded state. */
export function renderCloudInitRoutes(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  return ethernets(guest, warn, (nic) => cloudInitRoutes([...defaultRoutesOf(nic), ...nic.routes], nic.onLink));
}

/** A file for /etc/netplan/. */
export function renderNetplan(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  const routing = (nic: GuestInterface) =>
    section('routes', routeLines([...defaultRoutesOf(nic), ...nic.routes], nic.onLink));
  return section('network', ethernets(guest, warn, routing));
}

/** The `meta-data` of a NoCloud seed. */
export function renderMetaData(guest: GuestNetworking, warn: WarnAboutGuest): string[] {
  const hostname = guestHostnameOf(guest, warn);
  return [`instance-id: ${quote(guest.id)}`, ...(hostname === undefined ? [] : [`local-hostname: ${quote(hostname)}`])];
}

function ethernets(guest: GuestNetworking, warn: WarnAboutGuest, routing: (nic: GuestInterface) => string[]): string[] {
  if (guest.interfaces.some(({ ntpServers }) => ntpServers.length > 0)) {
    warn("This format leaves out the NTP servers: set them in the guest, or with ntp in cloud-init's user-data");
  }

  const devices = guest.interfaces.filter(({ vlan }) => !vlan);
  const settingsOf = (nic: GuestInterface) => [
    ...list('addresses', nic.addresses.map(withPrefix)),
    ...routing(nic),
    ...section('nameservers', [...list('addresses', nic.dnsServers), ...list('search', nic.domains)]),
    ...(nic.mtu === undefined ? [] : [`mtu: ${nic.mtu}`]),
  ];

  const entries = new Map<string, string[]>();
  for (const nic of devices) {
    // The guest finds devices with the same MAC by their names.
    if (!isInterfaceName(nic.name)) refuseTwin(nic, devices);
    const name = interfaceNameOf(guest, nic);
    entries.set(name, [...matching(name, twinOf(nic, devices) ? undefined : nic.mac), ...settingsOf(nic)]);
  }

  const vlans: string[] = [];
  for (const nic of guest.interfaces) {
    if (!nic.vlan) continue;
    // The device below a VLAN needs an entry even if it has no address.
    const parent = devices.find(({ name }) => name === nic.vlan?.link) ?? twinOf(nic, devices);
    const link = parent ? interfaceNameOf(guest, parent) : nic.vlan.link;
    entries.getOrInsert(link, matching(link, nic.mac));
    vlans.push(
      ...section(quote(interfaceNameOf(guest, nic)), [
        `id: ${nic.vlan.id}`,
        `link: ${quote(link)}`,
        ...settingsOf(nic),
      ]),
    );
  }

  const lines = [...entries].flatMap(([name, entry]) => section(quote(name), entry));
  return ['version: 2', ...section('ethernets', lines), ...section('vlans', vlans)];
}

function matching(name: string, mac: string | undefined): string[] {
  return mac === undefined ? [] : [...section('match', [`macaddress: ${quote(mac)}`]), `set-name: ${quote(name)}`];
}

/** cloud-init drops `on-link` unless the guest has netplan, so an on-link next hop gets a direct route of its own. */
function cloudInitRoutes(routes: readonly GuestRoute[], onLink: readonly string[]): string[] {
  const direct = onLink.map((hop) => routeLine(linkRouteTo(hop), ['scope: link']));
  return section('routes', [...direct, ...routeLines(routes, onLink)]);
}

function routeLines(routes: readonly GuestRoute[], onLink: readonly string[]): string[] {
  return routes.map((route) => routeLine(route, onLink.includes(route.via) ? ['on-link: true'] : []));
}

function routeLine({ to, via }: GuestRoute, more: readonly string[]): string {
  return `- { ${[`to: ${quote(to)}`, `via: ${quote(via)}`, ...more].join(', ')} }`;
}

/** Returns a YAML key with indented lines, or nothing if there are no lines. */
function section(key: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [`${key}:`, ...lines.map((line) => `  ${line}`)];
}

/** Returns a YAML key with an inline list, or nothing if the list is empty. */
function list(key: string, texts: readonly string[]): string[] {
  return texts.length === 0 ? [] : [`${key}: [${texts.map(quote).join(', ')}]`];
}

/** A double-quoted scalar in ASCII. */
function quote(text: string): string {
  const escape = (character: string) => `\\U${(character.codePointAt(0) ?? 0).toString(16).padStart(8, '0')}`;
  return JSON.stringify(text).replaceAll(/[^ -~]/gu, escape);
}
