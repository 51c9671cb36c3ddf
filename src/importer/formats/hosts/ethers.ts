// ethers(5)
import { addressIn } from '../spelling.ts';
import { noHosts, type StaticHosts, withoutAddress } from './static-hosts.ts';

/** Reads an ethers file. Each line has a MAC, followed by an address, or by a name that a hosts file resolves. */
export function readEthers(text: string): StaticHosts {
  const found = noHosts();
  text.split('\n').forEach((content, index) => {
    const line = index + 1;
    const [mac = '', ip = '', name, ...unread] = content.replace(/#.*/s, '').trim().split(/\s+/);
    if (mac === '') return;
    if (addressIn(ip) !== undefined || /^[\d.]+$/.test(ip)) {
      found.hosts.push({ line, ip, mac, name, unread });
    } else if (name !== undefined && addressIn(name) !== undefined) {
      found.hosts.push({ line, ip: name, mac, name: ip, unread });
    } else {
      found.skipped.push(withoutAddress(line, ip || mac));
    }
  });
  return found;
}
