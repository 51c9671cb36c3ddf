/*
 * This folder reads the files that users bring, without any knowledge of the pool. base/input/decode.ts turns bytes into text, and
 * `textFormatOf` in this file recognizes the format from the content. A CSV file (csv.ts), a workbook (workbook.ts), or a printed table
 * (printed-table.ts) becomes an `InputTable` of rows, and columns.ts maps its headings to fields. hosts/ reads the static hosts of DHCP
 * servers and similar files. spelling.ts and date.ts normalize values, and mentions.ts finds addresses in free text.
 */

import { addressIn } from './spelling.ts';

/** The kinds of text that are told apart by their content. */
export type TextFormat =
  | 'json'
  | 'kea'
  | 'libvirt'
  | 'libvirt-leases'
  | 'dhcpd'
  | 'dnsmasq'
  | 'dnsmasq-leases'
  | 'kea-leases'
  | 'hostsfile'
  | 'hosts'
  | 'ethers'
  | 'ansible'
  | 'table';

/** How many characters of a file are examined, after the comments at its top. */
const BEGINNING = 256 * 1024;

const DHCPD = new RegExp(
  String.raw`^(?:(?:host|lease|group|shared-network|subnet6?|class|ia-\w\w|failover|key|zone)\b[^,;\n{]*\s*\{|` +
    String.raw`(?:authoring-byte-order|server-duid|option|(?:default|max)-lease-time|ddns-[a-z-]+|include|log-facility) [^\n]*;|` +
    '(?:not )?authoritative;)',
);

/** Matches a line of dnsmasq's lease file: `EXPIRY MAC ADDRESS …`, or the `duid` line with the server's own ID. */
const DNSMASQ_LEASE = /^(?:\d+\s+\S+\s+[\da-f]*[.:][\da-f.:]+\s|duid\s)/i;
/** Matches the header of Kea's lease file, as Kea writes it or as a spreadsheet saves it. */
const KEA_HEADER = /^address,(?:hwaddr|duid),|valid[ _]lifetime.*\bexpire\b|\bexpire\b.*valid[ _]lifetime/i;
/** Matches a statement that only dhcpd has, anywhere in the examined lines. */
const DHCPD_LINE =
  /^(?:host\s+\S+\s*\{\s*)?(?:hardware\s+ethernet|fixed-address6?)\s.*;|^subnet\s+[\d.]+\s+netmask\s.*\{/;
const DNSMASQ_OPTION = /^(?:dhcp-(?:host|range|hostsfile|hostsdir)|host-record|conf-(?:file|dir))\s*=/;
/** A file of dnsmasq's --dhcp-hostsfile has only the values, which usually begin with a MAC or a client ID. */
const DNSMASQ_HOST = /^(?:(?:[\da-f]{1,2}:){5}[\da-f]{1,2}|id:[^,]+),/i;
const HOSTS_LINE = /^(?:\d+\.\d+\.\d+\.\d+|[\da-f]*:[\da-f]*:[\da-f:.]*(?:%\w+)?)(?:\s|$)/i;
const ETHERS_LINE = /^(?:[\da-f]{1,2}[:-]){5}[\da-f]{1,2}\s+[\w.:-]+(?:\s|$)/i;
const MAC_OR_TAG = /^(?:(?:[\da-f*]{1,2}[:-]){5,6}[\da-f*]{1,2}|(?:id|set|tag|net):\S+)$/i;
/** A client or a reservation in the output of `netsh dhcp server`. */
const NETSH_LINE = /^[\d.]{7,15}[ \t]+-[ \t]*(?:255\.[\d.]+[ \t]+-|(?:[\da-f]{2}-){5})/i;
const GROUP = /^\[[\w.-]+(?::\w+)?\]$/;

/** Recognizes the format of a decoded text. A text that matches no other format is taken for a table. */
export function textFormatOf(text: string): TextFormat {
  const lines = firstLinesOf(text);
  const [first = '', second = first] = lines;
  const start = lines.slice(0, 5).join('\n');
  if (first.startsWith('{')) return /"Dhcp[46]"\s*[:/#]/.test(text) ? 'kea' : 'json';
  // Kea's control agent responds to config-get with a list.
  if (/^\[\s*\{\s*"(?:arguments|result)"/.test(start) && /"Dhcp[46]"\s*:/.test(text)) return 'kea';
  if (/^\[\s*(?:[[{\]]|$)/.test(start)) {
    return text.includes('"ip-address"') && text.includes('"expiry-time"') ? 'libvirt-leases' : 'json';
  }
  if (/^<(?:[?!]|[\w:-]+[\s>])/.test(start) && /<\/|\/>/.test(text)) return 'libvirt';
  if (NETSH_LINE.test(first)) return 'table'; // it resembles a hosts file, but its second word is not a name
  if (DNSMASQ_LEASE.test(first)) return 'dnsmasq-leases';
  if (lines.slice(0, 10).some((line) => KEA_HEADER.test(line))) return 'kea-leases';
  if (DHCPD.test(start) || lines.some((line) => DHCPD_LINE.test(line))) return 'dhcpd';
  if (DNSMASQ_HOST.test(first) || lines.some((line) => DNSMASQ_OPTION.test(line))) return 'dnsmasq';
  if (isHostsfile(lines.slice(0, 50))) return 'hostsfile';
  if (isInventory(lines)) return 'ansible';
  if (ETHERS_LINE.test(first) && ETHERS_LINE.test(second)) return 'ethers';
  // The output of `ip neighbor` resembles a hosts file too.
  if (/^\S+ dev \S+ /.test(first)) return 'table';
  // Check two lines, because a table's title may also begin with an address, but is followed by a header.
  return HOSTS_LINE.test(first) && HOSTS_LINE.test(second) ? 'hosts' : 'table';
}

/**
 * Whether each line has the values of `dhcp-host` in any order. A table without a header may look the same. So each line must have at
 * most one name and one IPv4 address, and some line must have a MAC or a tag, or a name before its address.
 */
function isHostsfile(lines: readonly string[]): boolean {
  const shapes = lines.map((line) =>
    line
      .replace(/\s#.*/, '')
      .split(',')
      .map((value) => shapeOf(value.trim()))
      .join(''),
  );
  const isHost = (shape: string) => /^(?!.*(?:n.*n|4.*4))(?=.*[46mt])[46mnt]{2,}$/.test(shape);
  return shapes.every(isHost) && shapes.some((shape) => /m|^n[46]/.test(shape));
}

/** One letter for a value: 4 or 6 for an address, m for a MAC or a tag, t for a lease time, and n for a name. */
function shapeOf(value: string): string {
  if (MAC_OR_TAG.test(value)) return 'm';
  if (/^\[[\da-f:/]+\]$/i.test(value)) return '6';
  if (!value.includes(':') && addressIn(value) !== undefined) return '4';
  if (/^(?:\d+[smhdw]?|infinite|ignore)$/.test(value)) return 't';
  return /^[a-z\d][\w.-]*$/i.test(value) ? 'n' : '?';
}

/** Matches a range of addresses in an inventory, such as `10.0.1.[2:6]` or `fd00::[a:f]`, with or without a port. */
const ADDRESS_PATTERN = /^\[?[\da-f]{1,4}[.:][\da-f.:]*\[\w+:[\w:]+\][\da-f.:[\]]*$/i;

/** Whether the lines are an inventory of Ansible in the INI format: hosts with variables, in groups. */
function isInventory(all: readonly string[]): boolean {
  const lines = all.filter((line) => !line.startsWith(';')).map((line) => line.replace(/\s#.*/, '').trimEnd());
  const [first = ''] = lines;
  if (!/^[^\s,;|]+(?:\s+\w+=.*)?$/.test(first)) return false; // it may be the header of a table
  const hasVariables = (line: string) =>
    /^[^\s,;|=]+\s+(?:\w+=\S*\s+)*ansible_\w+=|^\[[\w.-]+:(?:vars|children)\]$/.test(line) ||
    (HOSTS_LINE.test(line) && /^\S+\s+\w+=/.test(line));
  if (lines.some(hasVariables)) return true;
  // Without variables, only the host lines distinguish an inventory from a table with a title in brackets and the heading "ip".
  const isHost = (line: string) =>
    GROUP.test(line) || ADDRESS_PATTERN.test(line) || /^[\w:-]*[\d.][\w.:[\]-]*$/.test(line);
  return (
    GROUP.test(first) &&
    lines.some((line) => HOSTS_LINE.test(line) || ADDRESS_PATTERN.test(line)) &&
    lines.every(isHost) &&
    !/^ipv?[46]$/i.test(lines[1] ?? '')
  );
}

/** Returns the first lines of a text, without empty lines and comments. */
function firstLinesOf(text: string): string[] {
  const comment = /\s*(?:(?:#|\/\/).*|\/\*[^]*?\*\/)/y;
  let start = 0;
  while (comment.test(text)) start = comment.lastIndex;
  return text
    .slice(start, start + BEGINNING)
    .split('\n')
    .map((line) => line.trim().slice(0, 1000))
    .filter((line) => line !== '' && !/^(?:#|\/\/)/.test(line));
}
