import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAddress } from '../../../base/net/address.ts';
import { type Cidr, contains, lastAddress } from '../../../base/net/cidr.ts';
import { netmaskOf } from '../../../base/net/netmask.ts';

// Reads the configuration of a running dnsmasq from its command line and its files; see dnsmasq(8).

/** The settings of dnsmasq that matter to ippool. */
export interface Configuration {
  /** The command line, without the program. */
  readonly args: readonly string[];
  /** The paths of the configuration files. */
  readonly files: string[];
  /** The values of `dhcp-range`. */
  readonly ranges: string[];
  /** The values of `dhcp-host`. */
  readonly hosts: string[];
  /** The values of `dhcp-hostsfile`. */
  readonly hostFiles: string[];
  /** The values of `dhcp-option` and `dhcp-option-force`, and the lines of each `dhcp-optsfile`. */
  readonly options: string[];
  /** The values of `server` and `local`. */
  readonly servers: string[];
  /** The values of `servers-file`. */
  readonly serverFiles: string[];
  /** The values of `resolv-file`, or undefined with `no-resolv`. */
  resolvFiles: string[] | undefined;
}

const DEFAULT_FILE = '/etc/dnsmasq.conf';
const UNTAGGED_RANGE = /^[\da-f.:]+,static\b/i;
const LONG_NAMES: Readonly<Record<string, string>> = {
  C: 'conf-file',
  7: 'conf-dir',
  F: 'dhcp-range',
  G: 'dhcp-host',
  O: 'dhcp-option',
  R: 'no-resolv',
  r: 'resolv-file',
  S: 'server',
};
const RESOLVER_OPTIONS = { 4: ['6', 'option:dns-server'], 6: ['option6:23', 'option6:dns-server'] } as const;

/** Returns the configuration of a process. Files that we cannot read are skipped. */
export function configurationOf(pid: number): Configuration {
  return parseConfiguration(readOrEmpty(`/proc/${pid}/cmdline`).split('\0').slice(1, -1));
}

/** The configuration that the dnsmasq service of a distribution would have. */
export function systemConfiguration(): Configuration {
  return parseConfiguration(['--conf-dir=/etc/dnsmasq.d']);
}

/** Parses a command line, and the configuration files that it names. */
export function parseConfiguration(args: readonly string[]): Configuration {
  const options = args.flatMap((arg, index): [string, string][] => {
    const [, long, value] = /^--([a-z-]+)(?:=(.*))?$/s.exec(arg) ?? [];
    if (long !== undefined) return [[long, value ?? args[index + 1] ?? '']];
    const name = arg.startsWith('-') ? LONG_NAMES[arg.charAt(1)] : undefined;
    return name === undefined ? [] : [[name, arg.length > 2 ? arg.slice(2) : (args[index + 1] ?? '')]];
  });
  if (!options.some(([name]) => name === 'conf-file')) options.push(['conf-file', DEFAULT_FILE]);

  const found: Configuration = {
    args,
    files: [],
    ranges: [],
    hosts: [],
    hostFiles: [],
    options: [],
    servers: [],
    serverFiles: [],
    resolvFiles: [],
  };
  // The loop also visits the options that it appends.
  for (const [name, value] of options) {
    if (name === 'dhcp-range') found.ranges.push(value);
    if (name === 'dhcp-host') found.hosts.push(value);
    if (name === 'dhcp-hostsfile') found.hostFiles.push(value);
    if (name === 'dhcp-option' || name === 'dhcp-option-force') found.options.push(value);
    if (name === 'dhcp-optsfile') found.options.push(...linesOf(value));
    if (name === 'server' || name === 'local') found.servers.push(value);
    if (name === 'servers-file') found.serverFiles.push(value);
    if (name === 'resolv-file') found.resolvFiles?.push(value);
    if (name === 'no-resolv') found.resolvFiles = undefined;

    if (name !== 'conf-dir' && name !== 'conf-file') continue;
    for (const file of name === 'conf-dir' ? filesIn(value) : [value]) {
      if (found.files.includes(file)) continue;
      found.files.push(file);
      for (const [, key = '', text = ''] of readOrEmpty(file).matchAll(
        /^\s*([a-z-]+)(?:\s*=\s*(.*?))?\s*(?:\s#.*)?$/gm,
      )) {
        options.push([key, text.replaceAll(/\\(["\\])|"/g, '$1')]);
      }
    }
  }
  return found;
}

/** Returns the static hosts that do not come from ippool. Their files are read each time, because they may change while dnsmasq runs. */
export function staticHostsOf({ hosts, hostFiles }: Configuration): string[] {
  return [...hosts, ...hostFiles.flatMap(linesOf)];
}

/** Returns the servers to which dnsmasq forwards queries for any domain, as `ADDRESS[#PORT]`. */
export function upstreamsOf({ servers, serverFiles, resolvFiles }: Configuration): string[] {
  const listed = serverFiles.flatMap((path) => readOrEmpty(path).match(/(?<=^server=)\S+/gm) ?? []);
  // A value that begins with /DOMAIN/ applies only to that domain, except for /#/.
  const general = [...servers, ...listed].flatMap((value) => /^(?:\/#\/)?([^/@]+)(?:@|$)/.exec(value)?.[1] ?? []);
  return [
    ...general,
    ...(resolvFiles?.length === 0 ? nameserversIn() : (resolvFiles ?? []).flatMap((path) => nameserversIn(path))),
  ];
}

/** Returns the servers in a resolv.conf. systemd-resolved passes queries on, so its own servers take its place. */
export function nameserversIn(path = '/etc/resolv.conf'): string[] {
  const serversIn = (file: string) => readOrEmpty(file).match(/(?<=^nameserver\s+)\S+/gm) ?? [];
  return serversIn(path).flatMap((ip) => (ip === '127.0.0.53' ? serversIn('/run/systemd/resolve/resolv.conf') : ip));
}

/** The address families for which a configuration tells DHCP clients their resolvers. */
export function resolverFamiliesOf({ options }: Configuration): Cidr['family'][] {
  // Skip the tags, which come before the option. After `vendor:` or `encap:`, an option number means something else.
  const isOption = (field: string) => /^(?:\d+$|(?:option6?|vendor|encap|vi-encap):)/.test(field);
  const names = options.map((option) =>
    option
      .toLowerCase()
      .split(',')
      .map((field) => field.trim())
      .find(isOption),
  );
  return ([4, 6] as const).filter((family) => RESOLVER_OPTIONS[family].some((name) => names.includes(name)));
}

/** Whether dnsmasq may pick an address of a subnet by itself. @param range a value of `dhcp-range` */
export function isDynamicIn(cidr: Cidr, range: string): boolean {
  const fields = range.split(',').map((field) => field.trim());
  if (fields.includes('static')) return false;
  const start = fields.findIndex((field) => parseAddress(field) !== undefined);
  const first = parseAddress(fields[start] ?? '');
  const last = parseAddress(fields[start + 1] ?? '');
  return (
    first?.family === cidr.family && last !== undefined && first.value <= lastAddress(cidr) && last.value >= cidr.base
  );
}

/**
 * Whether the options of a subnet must do without the tag of its range. At a network's first `<host>` entry, libvirt adds a range without a
 * tag, which dnsmasq prefers to ours. Options without a tag apply to all subnets of their family, so the subnet must be the only one.
 *
 * @param ranges the values of `dhcp-range`
 */
export function needsUntaggedOptions(cidr: Cidr, ranges: readonly string[]): boolean {
  if (!ranges.some((range) => UNTAGGED_RANGE.test(range))) return false;
  const starts = ranges.flatMap((range) => {
    const [start] = range.split(',').flatMap((field) => parseAddress(field.trim()) ?? []);
    return start?.family === cidr.family ? start : [];
  });
  return starts.length > 1 && starts.every((start) => contains(cidr, start));
}

/** Whether a static range serves all of a subnet. Without a netmask, an IPv4 range has that of its interface, and an IPv6 range is a /64. */
export function isStaticFor(cidr: Cidr, range: string): boolean {
  const fields = range.split(',').map((field) => field.trim());
  const mode = fields.indexOf('static');
  const start = parseAddress(fields[mode - 1] ?? '');
  const size = fields[mode + 1] ?? '';
  if (!start || !contains(cidr, start)) return false;
  if (cidr.family === 4) return !parseAddress(size) || size === netmaskOf(cidr.prefixLength);
  return (/^\d+$/.test(size) && Number(size) <= 128 ? Number(size) : 64) <= cidr.prefixLength;
}

/** Lists the files that dnsmasq reads from a `conf-dir`. @param value `DIR[,.ignored][,*.required]` */
function filesIn(value: string): string[] {
  const [dir = '', ...filters] = value.split(',');
  const required = filters.filter((filter) => filter.startsWith('*')).map((filter) => filter.slice(1));
  const isRead = (name: string) =>
    !/^\.|~$|^#.*#$/.test(name) &&
    !filters.some((suffix) => name.endsWith(suffix)) &&
    (required.length === 0 || required.some((suffix) => name.endsWith(suffix)));
  try {
    return readdirSync(dir).flatMap((name) => (isRead(name) ? [join(dir, name)] : []));
  } catch {
    return [];
  }
}

/** Returns the lines of a file, without comments. */
function linesOf(path: string): string[] {
  return readOrEmpty(path).match(/^[^#\r\n]+/gm) ?? [];
}

/** Returns an empty text if the file cannot be read, because checking the configuration must not keep us from serving guests. */
function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
