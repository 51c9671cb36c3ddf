// The rules that drop the replies of other DHCP servers, in the language of nft. They work with nft 1.0.6 and Linux 6.1.
import { parseAddress } from '../../../../base/net/address.ts';
import { parseMac } from '../../../../base/net/mac.ts';
import { CHADDR, CIADDR, TYPES, YIADDR } from './fields.ts';

export const DHCP_TABLE = 'bridge ippool_dhcp';
/** The lifetime of a NIC's entry in the nftables set, in seconds. The entry expires unless the agent renews it. */
const LIFETIME = 30;

const NAK = '0x350106';

/** A NIC that must get its address from this host. */
export interface ServedNic {
  readonly mac: string;
  /** An IPv4 address. */
  readonly ip: string;
}

/**
 * The table's sets and chains. A guest that renews an address other than ours got it before the rules applied, so replies to it are not
 * filtered until it requests a new address. The kernel detects this from the guest's requests, so it also works after a migration, a
 * resume, or the loss of the agent's cache.
 *
 * Replies are matched by the MAC inside the message, because they may be broadcast, and a guest may ask before its port is known. In the
 * hook `forward`, a frame has the VLAN tag with which it leaves the bridge. Our own replies pass that hook too if a second bridge lies
 * before the guest, as with the firewall of Proxmox. A proxy DHCP server offers no address, so of such replies only NAKs are dropped.
 */
const DECLARATIONS = `table ${DHCP_TABLE} {
  set nics { typeof ${CHADDR}; timeout ${LIFETIME}s; }
  set addresses { typeof ${CHADDR} . ${CIADDR}; }
  set this_host { type ipv4_addr; }
  set renewing { typeof ${CHADDR}; flags dynamic; timeout ${LIFETIME}s; size 65535; }
  chain request {
    ${CIADDR} != 0 ${CHADDR} . ${CIADDR} != @addresses update @renewing { ${CHADDR} } accept
    delete @renewing { ${CHADDR} }
  }
  chain reply {
    ip saddr @this_host accept
    ${CHADDR} @renewing accept
    ${YIADDR} != 0 drop
    ${TYPES.map((type) => `${type} ${NAK} drop`).join('\n')}
  }
  ${baseChainText('requests', 'prerouting', 'udp sport 68 udp dport 67', 'request')}
  ${baseChainText('replies', 'forward', 'udp sport 67 udp dport 68', 'reply')}
}`;

/**
 * Returns a script that creates or repairs the table, and renews its NICs, in one transaction. The set `renewing` keeps its content.
 *
 * @param ownAddresses the addresses of this host
 */
export function renewalScriptOf(nics: readonly ServedNic[], ownAddresses: readonly string[]): string {
  const pairs = nics.flatMap(({ mac, ip }) => {
    const checked = parseMac(mac);
    const address = parseAddress(ip);
    return checked && address ? { mac: `0x${checked.replaceAll(':', '')}`, ip: `0x${address.value.toString(16)}` } : [];
  });
  const elements = {
    nics: pairs.map(({ mac }) => mac),
    addresses: pairs.map(({ mac, ip }) => `${mac} . ${ip}`),
    this_host: ownAddresses.filter((ip) => parseAddress(ip)?.family === 4),
  };
  const refills = Object.entries(elements).flatMap(([set, all]) => [
    `flush set ${DHCP_TABLE} ${set}`,
    ...(all.length > 0 ? [`add element ${DHCP_TABLE} ${set} { ${[...new Set(all)].join(', ')} }`] : []),
  ]);
  return [`add table ${DHCP_TABLE}`, `flush table ${DHCP_TABLE}`, DECLARATIONS, ...refills, ''].join('\n');
}

/** Returns a base chain. It skips later fragments, because Linux 6.1 would read their payload as port numbers. */
function baseChainText(name: string, hook: string, ports: string, target: string): string {
  return `chain ${name} {
    type filter hook ${hook} priority -300
    vlan id != 0 accept
    meta protocol ip ${ports} ip frag-off & 0x1fff == 0 ${CHADDR} @nics goto ${target}
  }`;
}
