import { addressesIn, isLinkLocal, macsIn, saysNoAddress } from '../formats/address-list.ts';
import type { Fields } from '../formats/columns.ts';

/** Splits a row with several addresses into one row for each address. The rows share their owner and description, but not their network. */
export function splitByAddress(values: Fields): Fields[] {
  if (values.second_ip === undefined && /^[\w.:/-]*$/.test(values.ip ?? '')) return [values];
  const { second_ip, second_mac, ...first } = values;
  const { ip, end_ip, count, prefix, prefix_length, network, network_id, cidr, subnet, netmask, gateway, ...shared } =
    first;
  const own = listOf(ip);
  const seconds = listOf(second_ip).filter((each) => !isLinkLocal(each) && !saysNoAddress(each) && !own.includes(each));
  const [main, ...further] = withNics(shared, own);
  const secondNic = second_mac === undefined ? shared : { ...shared, mac: second_mac, nic: undefined };
  const others = [...further, ...withNics(secondNic, seconds)];
  // Without its own address, a row that names a network asks for any address in it.
  const isRequest = ip === undefined ? (prefix ?? network ?? network_id ?? cidr) !== undefined : !saysNoAddress(ip);
  return isRequest || others.length === 0 ? [{ ...first, ...main }, ...others] : others;
}

/** IPv4 comes first. A cell that is not a list of addresses is passed on, because it may be a range. */
function listOf(cell: string | undefined): string[] {
  if (cell === undefined) return [];
  const all = addressesIn(cell).sort((a, b) => Number(a.includes(':')) - Number(b.includes(':')));
  const usable = all.filter((ip) => !isLinkLocal(ip));
  return usable.length > 0 ? usable : [all[0] ?? cell];
}

/**
 * Returns a row for each address. If a family has as many addresses as the row has MACs, they are paired. Otherwise, only the first address
 * of the family keeps the MAC, because DHCP gives a MAC one address of each family. The others become additional addresses of the NIC.
 */
function withNics(row: Fields, ips: readonly string[]): Fields[] {
  const macs = macsIn(row.mac ?? '');
  return [false, true].flatMap((isIpv6) => {
    const some = ips.filter((ip) => ip.includes(':') === isIpv6);
    const isPaired = macs.length === some.length;
    return some.map((ip, position): Fields => {
      if (isPaired) return { ...row, ip, mac: macs[position] };
      if (position === 0) return { ...row, ip };
      const { mac, ...others } = row;
      return { ...others, ip, ...(row.vm_id !== undefined && { nic: `${row.nic ?? ''}#${position}` }) };
    });
  });
}
