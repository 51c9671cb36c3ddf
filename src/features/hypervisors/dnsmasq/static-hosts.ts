import { shellWord } from '../../../base/shell-quote.ts';
import { type Address, formatAddress, parseAddress } from '../../../base/net/address.ts';
import { contains, formatCidr } from '../../../base/net/cidr.ts';
import { parseMac } from '../../../base/net/mac.ts';
import type { DnsmasqEntry } from './entry.ts';
import type { MacClaims, MacConflict } from './mac-claims.ts';

const REMOVAL = 'Remove that host from dnsmasq, or with virsh net-update from its libvirt network';

/** An address of a static host. It has no MAC if the host is identified in another way, such as by name. */
export interface DnsmasqPin {
  readonly ip: string;
  readonly mac?: string;
}

/** @param hosts values of `dhcp-host` */
export function pinsOf(hosts: readonly string[]): DnsmasqPin[] {
  return hosts.map(parseHost).flatMap(({ macs, addresses }) =>
    addresses.flatMap(({ family, value }) => {
      const ip = formatAddress(family, value);
      return macs.length === 0 ? { ip } : macs.map((mac) => ({ ip, mac }));
    }),
  );
}

/**
 * Finds the entries that conflict with static hosts which ippool did not write. In such a conflict, dnsmasq gives the guest no lease, or
 * another address.
 *
 * @param hosts values of `dhcp-host`, such as those that `virsh net-update` adds
 */
export function staticHostConflicts(hosts: readonly string[], claims: MacClaims): MacConflict[] {
  return hosts.flatMap((host) => {
    const { macs, addresses } = parseHost(host);
    return addresses.flatMap((address) => {
      const ip = formatAddress(address.family, address.value);
      const holder = claims.servedAt(ip);
      if (holder?.mac !== undefined && macs.includes(holder.mac)) return [];
      const moved = macs
        .flatMap((mac) => claims.entriesOf(mac, address.family))
        .filter(({ subnet }) => contains(subnet.cidr, address))
        .map((entry) => movedConflict(host, entry, ip, !holder));
      return holder ? [takenConflict(host, holder), ...moved] : moved;
    });
  });
}

function parseHost(host: string): { macs: string[]; addresses: Address[] } {
  const fields = host.split(',').map((field) => field.replaceAll(/[\s[\]]/g, ''));
  return {
    macs: fields.flatMap((field) => parseMac(field) ?? []),
    addresses: fields.flatMap((field) => parseAddress(field) ?? []),
  };
}

/** dnsmasq reads foreign static hosts first, and ignores a later line for the same address. */
function takenConflict(host: string, entry: DnsmasqEntry): MacConflict {
  return conflictOf(host, entry, ', which therefore gets no DHCP lease and cannot renew one', REMOVAL);
}

/** @param isFree whether no other entry has the pinned address */
function movedConflict(host: string, entry: DnsmasqEntry, pinned: string, isFree: boolean): MacConflict {
  const { vm } = entry;
  const replace = vm && isFree && `ippool vm set ${shellWord(vm)} --ip ${pinned} --replace`;
  const adoption = replace ? `. Or give the VM that address: ${replace}` : '';
  return conflictOf(host, entry, '', `${REMOVAL}${adoption}`);
}

function conflictOf(host: string, { ip, mac = '', subnet }: DnsmasqEntry, effect: string, remedy: string): MacConflict {
  const text = `dnsmasq has the static host ${host}, but ippool gives ${ip} to ${mac}${effect}. ${remedy}`;
  return { cidrs: [formatCidr(subnet.cidr)], displaced: [ip], text, remedy };
}
