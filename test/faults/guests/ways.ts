// The ways in which users do each thing to a guest, as the manual describes them.
import type { Env } from '../../config-files/hook-run.ts';
import { type Guest, networksOf, type Nic, type Segment } from './guest.ts';
import type { Site } from './site.ts';

/** A NIC is to get an address in a segment. The guest and the NIC may be new. */
export interface Addition {
  readonly guest: Guest;
  readonly nic: Nic;
  readonly segment: Segment;
  /** The name of the segment's network. */
  readonly network: string;
  /** Only for a new guest, and even then the operator may omit it. */
  readonly host: string | undefined;
  /** An address that no guest has had. */
  readonly unusedIp: string;
}

/** Each way returns an output that has the new address. */
export const ADDITIONS: Record<string, (site: Site, addition: Addition) => Promise<string>> = {
  hook: (site, { guest, nic, segment }) => {
    guest.isRunning = true;
    return site.hook(guest.host, ['start', guest.id], hookSettings(guest, nic, [...nic.ips.keys(), segment]));
  },

  'ippool allocate': (site, { guest, nic, network, host }) =>
    site.command(guest.realm, 'allocate', ...flags({ vm: guest.id, network, nic: nic.name, mac: nic.mac, host })),

  'ippool vm set': (site, { guest, nic, segment, network, host }) => {
    const isOnlyNic = guest.nics.length === 1 && (nic.name === '' || nic.ips.size > 0);
    const what = isOnlyNic ? { network } : { nic: nicFlag(guest, nic, [...nic.ips.keys(), segment]) };
    return site.command(guest.realm, 'vm', 'set', guest.id, ...flags({ ...what, host, vrf: guest.realm.vrf }));
  },

  'POST /allocations': (site, { guest, nic, network, host }) =>
    site.api(guest.realm, 'POST /allocations', { vm_id: guest.id, network, nic: nic.name, mac: nic.mac, host }),

  'POST /ip/allocate': (site, { guest, network, host }) => {
    guest.isRunning ||= host !== undefined; // a host makes this call to start the guest
    return site.api(guest.realm, 'POST /ip/allocate', { vm_id: guest.id, network, host });
  },

  'PUT /vms': (site, { guest, nic, segment, host }) =>
    declare(site, guest, { host }, (each) => [...each.ips.keys(), ...(each === nic ? [segment] : [])]),

  import: async (site, { guest, nic, network, host = '', unusedIp: ip }) => {
    await site.import(guest.realm, [{ vm_id: guest.id, nic: nic.name, mac: nic.mac ?? '', network, ip, host }]);
    return JSON.stringify({ ip });
  },
};

/** Each way follows a NIC that has got another name. Its MAC is the same. */
export const RENAMINGS: Record<string, (site: Site, guest: Guest, nic: Nic) => Promise<unknown>> = {
  hook: (site, guest, nic) => {
    guest.isRunning = true;
    return site.hook(guest.host, ['start', guest.id], hookSettings(guest, nic));
  },

  'ippool vm set': (site, guest, nic) =>
    site.command(guest.realm, 'vm', 'set', guest.id, ...flags({ nic: nicFlag(guest, nic), vrf: guest.realm.vrf })),

  'PUT /vms': (site, guest) => declare(site, guest),

  import: (site, { id, realm }, { name, mac, ips }) =>
    site.import(
      realm,
      Array.from(ips, ([segment, ip]) => ({ vm_id: id, nic: name, mac, network: realm.networks[segment].name, ip })),
    ),
};

/** Each way removes a NIC that the guest still has. */
export const REMOVALS: Record<string, (site: Site, guest: Guest, nic: Nic) => Promise<unknown>> = {
  'ippool release': (site, { realm }, { ips }) => site.command(realm, 'release', ...ips.values(), '--vrf', realm.vrf),

  // The operator first makes sure that ippool calls the NICs what the guest does.
  'ippool vm set': async (site, guest, { name }) => {
    await declare(site, guest);
    await site.command(guest.realm, 'vm', 'set', guest.id, ...flags({ nic: `${name}-`, vrf: guest.realm.vrf }));
  },

  'PUT /vms': async (site, guest, nic) => {
    await declare(site, guest);
    await declare(site, { ...guest, nics: guest.nics.filter((each) => each !== nic) });
  },
};

export const DELETIONS: Record<string, (site: Site, guest: Guest) => Promise<unknown>> = {
  // Exception: if nothing ties a guest to its host, the ID alone may mean a namesake that has migrated away. The address tells them apart.
  hook: (site, guest) => {
    const [nic] = guest.nics;
    const isAmbiguous = !guest.isPlaced && site.guests.some((other) => other !== guest && other.id === guest.id);
    const address = isAmbiguous ? [...nic.ips.values()].slice(0, 1) : [];
    return site.hook(guest.host, ['destroy', guest.id, ...address], hookSettings(guest, nic));
  },

  'ippool vm delete': (site, { id, realm }) => site.command(realm, 'vm', 'delete', id, '--vrf', realm.vrf),

  'ippool release': (site, { id, realm }) => site.command(realm, 'release', '--vm', id, '--vrf', realm.vrf),

  // The call of the Rust ippool. Of an admin's namesakes, it means the one in the network `default`.
  'DELETE /ip/release': (site, guest) => {
    const { id, realm, nics } = guest;
    const isInDefault = nics.some(({ ips }) => networksOf(guest, ips.keys()).includes('default'));
    return site.api(realm, `DELETE /ip/release/${id}${isInDefault || realm.isTenant ? '' : `?vrf=${realm.vrf}`}`);
  },

  'DELETE /vms': (site, { id, realm }) => site.api(realm, `DELETE /vms/${id}?vrf=${realm.vrf}`),
};

export function hookSettings(guest: Guest, nic: Nic, segments: Iterable<Segment> = nic.ips.keys()): Env {
  return { IPPOOL_VM_NETWORK: networksOf(guest, segments).join(), IPPOOL_NIC: nic.name, IPPOOL_MAC: nic.mac ?? '' };
}

/** Returns the settings and the XML with which libvirt calls the hook, for all NICs at once. */
export function domainOf(guest: Guest): [settings: Env, xml: string] {
  const networks = guest.nics.map((nic, index) => [
    index === 0 ? 'IPPOOL_VM_NETWORK' : `IPPOOL_NETWORK_${index + 1}`,
    networksOf(guest, nic.ips.keys()).join(),
  ]);
  const interfaces = guest.nics.map(({ mac }) => `<interface><mac address='${mac}'/></interface>`);
  return [Object.fromEntries(networks), `<domain>\n<uuid>${guest.id}</uuid>\n${interfaces.join('')}</domain>\n`];
}

/** Makes libvirt's calls for a start. @param first the call before it, for a migration or a saved state */
export async function startAsLibvirt(site: Site, guest: Guest, host: string, first?: string): Promise<void> {
  for (const operation of [first ?? [], 'prepare', 'started'].flat()) {
    await site.hook(host, [guest.name ?? guest.id, operation, 'begin', '-'], ...domainOf(guest));
  }
}

/** Declares all NICs, as the Terraform module does. */
export function declare(
  site: Site,
  guest: Guest,
  more = {},
  segmentsOf = (nic: Nic) => [...nic.ips.keys()],
): Promise<string> {
  const nics = guest.nics.map((nic) => ({
    name: nic.name || 'eth0',
    networks: networksOf(guest, segmentsOf(nic)),
    mac: nic.mac,
  }));
  return site.api(guest.realm, `PUT /vms/${guest.id}?vrf=${guest.realm.vrf}`, { nics, ...more });
}

function nicFlag(guest: Guest, { name, mac, ips }: Nic, segments: Iterable<Segment> = ips.keys()): string {
  const networks = networksOf(guest, segments).map((network) => `network=${network}`);
  return [name || 'eth0', ...networks, ...(mac ? [`mac=${mac}`] : [])].join();
}

/** Turns the values that are set into flags. */
export function flags(values: Readonly<Record<string, string | undefined>>): string[] {
  return Object.entries(values).flatMap(([name, value]) => (value ? [`--${name}`, value] : []));
}
