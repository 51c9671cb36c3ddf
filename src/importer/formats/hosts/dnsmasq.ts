// dnsmasq(8): --dhcp-host, --dhcp-hostsfile, --host-record, and --dhcp-range
import { addressIn, networkIn, parseLooseMac } from '../spelling.ts';
import { dynamicRange, noHosts, otherFile, routerInside, type StaticHosts, withoutAddress } from './static-hosts.ts';

const INCLUDES = /^(?:conf-(?:file|dir)|dhcp-hosts(?:file|dir)|addn-hosts|hostsdir)$/;
/** Values of a host that are neither an address nor a name: client IDs, tags, and the lease time. */
const OTHER_VALUE = /^(?:(?:id|set|tag|net):|\d+[smhdw]?$|infinite$|ignore$|$)/i;
const HARDWARE = /^(?:[\da-f]{1,2}-)?(?:[\da-f*]{1,2}[:-]){2,}[\da-f*]{1,2}$/i;
const IPV4 = /^\d+\.[\d.]+$/;

/** Reads a configuration of dnsmasq, or a file that has only the values of `dhcp-host`. */
export function readDnsmasq(text: string): StaticHosts {
  const found = noHosts();
  const records = noHosts();
  const routers: string[] = [];
  text.split('\n').forEach((raw, index) => {
    const line = index + 1;
    const content = raw.replace(/(?:^|\s)#.*/s, '').trim();
    const [, option = content.includes(',') ? 'dhcp-host' : content, value = content] =
      /^([a-z][\w-]*)\s*=(.*)/s.exec(content) ?? [];
    const values = value
      .replaceAll('"', '')
      .split(',')
      .map((each) => each.trim());

    if (option === 'dhcp-host') {
      readHost(found, line, values);
    } else if (option === 'host-record') {
      readHost(records, line, values);
    } else if (option === 'dhcp-range') {
      readRange(found, line, values);
    } else if (option === 'read-ethers') {
      found.skipped.push(otherFile(line, '/etc/ethers'));
    } else if (INCLUDES.test(option)) {
      found.skipped.push(otherFile(line, values[0] ?? ''));
    } else if (/^dhcp-option(?:-force)?$/.test(option)) {
      const at = values.findIndex((each) => /^(?:\d+$|option:)/.test(each)); // after the tags
      if (values[at] === '3' || values[at] === 'option:router') routers.push(...values.slice(at + 1, at + 9));
    }
  });

  const taken = new Set(found.hosts.map(({ ip }) => ip));
  for (const record of records.hosts) {
    if (!taken.has(record.ip)) found.hosts.push(record);
    else found.skipped.push({ line: record.line, reason: `${record.ip} has its name from another line` });
    taken.add(record.ip);
  }

  const networks = found.networks.map((network) => ({ ...network, gateway: routerInside(network.cidr, routers) }));
  return { ...found, networks };
}

function readHost({ hosts, skipped }: StaticHosts, line: number, values: readonly string[]): void {
  const addresses: string[] = [];
  const macs: string[] = [];
  const names: string[] = [];
  for (const value of values) {
    if (IPV4.test(value) || value.startsWith('[') || addressIn(value) !== undefined) {
      addresses.push(value.replaceAll(/^\[|\]$/g, ''));
    } else if (HARDWARE.test(value) && (value.includes(':') || parseLooseMac(value))) {
      macs.push(parseLooseMac(value) ?? value);
    } else if (!OTHER_VALUE.test(value)) {
      names.push(value);
    }
  }
  const [mac, ...otherMacs] = macs;
  const [name, ...otherNames] = names;
  if (addresses.length === 0) skipped.push(withoutAddress(line, name ?? mac));
  for (const ip of addresses) hosts.push({ line, ip, mac, name, otherNames, unread: otherMacs });
}

/** Reads a `dhcp-range`: `START,END,NETMASK,…` or `START,static,NETMASK,…`. Without a netmask, dnsmasq uses its interface's netmask. */
function readRange({ networks, skipped }: StaticHosts, line: number, values: readonly string[]): void {
  const at = values.findIndex((value) => addressIn(value) !== undefined);
  const [start = '', end = '', ...rest] = values.slice(Math.max(at, 0));
  const isRange = addressIn(end) !== undefined;
  if (isRange) skipped.push(dynamicRange(line, `${start}-${end}`));
  if (values.some((value) => value.startsWith('constructor:'))) return;
  const mask = rest.find((value) => (IPV4.test(start) ? IPV4 : /^\d+$/).test(value));
  const cidr = networkIn(`${start}/${mask ?? ''}`);
  if (cidr) networks.push({ line, cidr });
}
