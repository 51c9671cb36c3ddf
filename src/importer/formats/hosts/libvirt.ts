// https://libvirt.org/formatnetwork.html
import { parseXml, XmlElement } from '@rgrove/parse-xml';
import { CSV_REMEDY, fileError, lineError, quotedExcerpt } from '../../../base/input/file-error.ts';
import { DEPTH_LIMIT } from '../../../base/input/limits.ts';
import { networkIn } from '../spelling.ts';
import { dynamicRange, noHosts, type StaticHosts, withoutAddress } from './static-hosts.ts';

/** Reads the output of `virsh net-dumpxml`. @throws PoolError `import_refused` */
export function readLibvirt(text: string, file: string): StaticHosts {
  const root = rootOf(text, file);
  const found = noHosts();

  // The elements are visited in the order of the file.
  let line = 1;
  let lineEnd = text.indexOf('\n');
  const lineOf = ({ start }: XmlElement) => {
    for (; lineEnd !== -1 && lineEnd < start; line++) lineEnd = text.indexOf('\n', lineEnd + 1);
    return line;
  };

  for (const element of childrenOf(root).filter(({ name }) => name === 'ip')) {
    const { address = '', netmask, prefix } = element.attributes;
    const cidr = networkIn(`${address}/${prefix ?? netmask ?? usualLengthOf(address)}`);
    if (!cidr) throw lineError(file, lineOf(element), `has the invalid address or netmask ${quotedExcerpt(address)}`);
    found.networks.push({ line: lineOf(element), cidr, gateway: address });

    const dhcp = childrenOf(element).filter(({ name }) => name === 'dhcp');
    for (const entry of dhcp.flatMap(childrenOf)) {
      const { ip, mac, name, start = '', end = '' } = entry.attributes;
      if (entry.name === 'range') found.skipped.push(dynamicRange(lineOf(entry), `${start}-${end}`));
      else if (entry.name !== 'host') continue;
      else if (ip === undefined) found.skipped.push(withoutAddress(lineOf(entry), name ?? mac));
      else found.hosts.push({ line: lineOf(entry), ip, mac, name });
    }
  }
  return found;
}

function rootOf(text: string, file: string): XmlElement {
  // Other kinds of markup, such as HTML, need not be valid XML.
  const name = /<([a-z_][\w:.-]{0,60})/i.exec(text.replaceAll(/<!--[^]*?(?:-->|$)/g, ''))?.[1];
  if (name !== undefined && name !== 'network') throw otherRootError(name, file);
  let depth = 0;
  for (const [tag] of text.matchAll(/<\/|<[a-z_]|\/>/gi)) {
    depth += tag.includes('/') ? -1 : 1;
    if (depth > DEPTH_LIMIT) throw fileError(file, `is nested deeper than the limit of ${DEPTH_LIMIT} levels`);
  }
  let root: XmlElement | null;
  try {
    ({ root } = parseXml(text, { includeOffsets: true }));
  } catch (error) {
    throw fileError(file, `is not valid XML: ${(error as Error).message.split('\n')[0] ?? ''}`, error);
  }
  if (root?.name === 'network') return root;
  throw otherRootError(root?.name ?? '', file);
}

function otherRootError(name: string, file: string): Error {
  return fileError(file, `has the root <${name}>: pass the output of virsh net-dumpxml, or ${CSV_REMEDY}`);
}

/** Returns libvirt's default prefix length: that of the address's class, or 64 for IPv6. */
function usualLengthOf(address: string): number {
  if (address.includes(':')) return 64;
  const first = parseInt(address, 10);
  return first < 128 ? 8 : first < 192 ? 16 : 24;
}

function childrenOf({ children }: XmlElement): XmlElement[] {
  return children.filter((child) => child instanceof XmlElement);
}
