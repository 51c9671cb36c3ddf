// Recognizes kinds of files that users mistakenly try to import. Each message continues a sentence that begins with the file's name.

const SAVE_AS_UTF8 = 'save it as UTF-8 (in Excel: "CSV UTF-8")';
const SAVE = 'save it as .xlsx or CSV';
const COPY = 'put its addresses into a CSV file with a header such as ip,hostname';
const COPY_HOSTS = 'put its static hosts into a CSV file with the header ip,mac,hostname';
const UNPACK = 'unpack it first';

/** A client or a reservation in the output of `netsh dhcp server`. */
export const NETSH_LINE =
  /^ *[\d.]{7,15}[ \t]+-[ \t]*(?:255\.[\d.]+[ \t]+-|(?:[\da-f]{2}-){5})|^Dhcp Server .* Add reservedip /im;

type Kinds = readonly (readonly [sign: RegExp, problem: string])[];

function kind(name: string, remedy = COPY): string {
  return `is ${name}, which this command does not read: ${remedy}`;
}

const WINDOWS_DHCP = kind(
  'a list of Windows DHCP',
  'in PowerShell, run Get-DhcpServerv4Scope | Get-DhcpServerv4Lease | Export-Csv leases.csv, and import that file',
);

/** Binary formats, recognized by their first bytes in hexadecimal. */
const BINARY: Kinds = [
  [/^504b(?:0304|0506)/, 'is a workbook or another ZIP archive, not text: save it as CSV, or unpack it'],
  [/^d0cf11e0/, 'is an .xls workbook, or has a password: save it as .xlsx without a password, or as CSV'],
  [/^1f8b/, 'is compressed with gzip: unpack it first, or pass a backup to ippool restore'],
  [/^(?:fffe0000|0000feff)/, `is in UTF-32: ${SAVE_AS_UTF8}`],
  [/^425a683.314159265359/, `is compressed with bzip2: ${UNPACK}`],
  [/^fd377a585a00/, `is compressed with xz: ${UNPACK}`],
  [/^28b52ffd/, `is compressed with zstd: ${UNPACK}`],
  [/^377abcaf271c/, kind('a 7z archive', UNPACK)],
  [/^526172211a07/, kind('a RAR archive', UNPACK)],
  [/^.{514}7573746172(?:00|202000)/, kind('a tar archive', UNPACK)],
  [/^255044462d/, kind('a PDF document')],
  [/^7b5c727466/, kind('an RTF document')],
  [/^(?:89504e47|ffd8ff)/, kind('an image')],
  [/^53514c69746520666f726d6174203300/, kind('an SQLite database', 'export its table as CSV')],
  [/^000100005374616e6461726420/, kind('an Access database', 'export its table as CSV')],
  [/^5041523115/, kind('a Parquet file', 'export it as CSV')],
];

/** ZIP-based formats, recognized by the media type of an OpenDocument file, or by the names of the entries, one on each line. */
const ZIPPED: Kinds = [
  [/opendocument\.spreadsheet/, kind('an OpenDocument spreadsheet (.ods)', SAVE)],
  [/opendocument\./, kind('an OpenDocument text or presentation')],
  [/^xl\/workbook\.bin$/m, kind('a binary Excel workbook (.xlsb)', SAVE)],
  [/^Index\/.*\.iwa$/m, kind('a document of Apple Numbers or Pages', SAVE)],
  [/^word\//m, kind('a Word document')],
  [/^(?:ppt|visio)\//m, kind('a PowerPoint or Visio document')],
];

/** XML formats, recognized by the name of the root element. */
const XML: Kinds = [
  [/^pfsense$/, kind('a configuration of pfSense', COPY_HOSTS)],
  [/^opnsense$/, kind('a configuration of OPNsense', COPY_HOSTS)],
  [/^DHCPServer$/, WINDOWS_DHCP],
  [/^(?:html|head|meta|body|table|div)$/i, kind('an HTML page', `open it in a spreadsheet program, and ${SAVE}`)],
  [/^(?:ss:)?Workbook$/, kind('an XML spreadsheet of Excel 2003', SAVE)],
  [/^office:document$/, kind('an OpenDocument file in XML (.fods)', SAVE)],
];

/** Text formats, recognized by a line that is typical of only that format. */
const TEXT: Kinds = [
  [NETSH_LINE, WINDOWS_DHCP],
  [
    /^ *Expiry Time +MAC address |^ *[\d-]{10} [\d:]{8} +[\da-f:]{17} +ipv[46] /m,
    kind(
      'the output of virsh net-dhcp-leases',
      "pass libvirt's lease file, such as /var/lib/libvirt/dnsmasq/virbr0.status, to ippool observe",
    ),
  ],
  [
    /^\$(?:TTL|ORIGIN)[ \t]|(?:^|[ \t])IN[ \t]+(?:\d+[ \t]+)?(?:SOA|NS|A|AAAA|PTR|CNAME)[ \t]|^[\w.@*-]+[ \t]+(?:\d+[ \t]+)?(?:A|AAAA)[ \t]+[\da-f]+[.:]/m,
    kind('a DNS zone file'),
  ],
  [/^(?:options\s*\{|zone[ \t]+"[^"\n]*"[^{\n]*\{)/m, kind('a configuration of BIND')],
  [/^(?:CREATE TABLE|INSERT INTO)[ \t]/im, kind('an SQL dump', 'export its table as CSV')],
  [/^-----BEGIN [A-Z ]+-----$/m, kind('a certificate or a key', 'choose the file with the addresses')],
  [/^(?:resource|variable|provider|module) "[^\n]*\{$/m, kind('a Terraform configuration')],
  [/^iface \S+ inet6? /m, kind('an interfaces file of ifupdown')],
  [/^config (?:host|dnsmasq|dhcp|interface)\b|^dhcp\.\S+=host$/m, kind('a configuration of OpenWrt', COPY_HOSTS)],
  [/^\/ip(?:v6)?[ /][a-z]|^#.* by RouterOS /m, kind('the configuration of a router (MikroTik RouterOS)', COPY_HOSTS)],
  [/^ ?ip (?:address \d|dhcp )/m, kind('the configuration of a router', COPY_HOSTS)],
  [/^\d+: \S+: <[A-Z]/m, kind('the output of ip address')],
  [/^[\da-f.:]+ dev \S+ |^\S+ \([\d.]+\) at |^Address +HWtype /m, kind('the output of arp or ip neighbor')],
  [/^(?:Nmap scan report for|# Nmap) /m, kind('the output of Nmap')],
  [/^#!\/(?:usr|bin)\//m, kind('a script', 'run it, and pass its output')],
  [/^\[\[?[\w .:"-]+\]\]?\n(?:[ \t]*(?:[#;].*)?\n)*[ \t]*[\w.-]+[ \t]*=/m, kind('an INI or TOML file')],
];

const YAML_KEY = /^[ \t]*(?:- +)?["']?[\w./-]+["']?:(?:[ \t]|$)/;
const YAML_ITEM = /^(?:---|%YAML|[ \t]*- )/;

function problemIn(kinds: Kinds, text: string): string | undefined {
  return kinds.find(([sign]) => sign.test(text))?.[1];
}

/** Returns the message for a known binary format, or undefined if the file may be text. */
export function binaryProblemOf(bytes: Uint8Array): string | undefined {
  return problemIn(BINARY, Array.from(bytes.subarray(0, 300), (byte) => byte.toString(16).padStart(2, '0')).join(''));
}

/** Returns the message for a ZIP archive that is not an .xlsx workbook. @param names the names of its entries */
export function zipProblemOf(bytes: Uint8Array, names: readonly string[]): string {
  // OpenDocument stores its media type first, and without compression.
  const signs = [String.fromCharCode(...bytes.subarray(0, 200)), ...names].join('\n');
  return problemIn(ZIPPED, signs) ?? `is a ZIP archive, but not an .xlsx workbook: ${UNPACK}`;
}

/** Returns the message for XML that is not a libvirt network. */
export function xmlProblemOf(root: string): string {
  return problemIn(XML, root) ?? `is XML with the root <${root}>: expected the output of virsh net-dumpxml`;
}

/**
 * Returns the message for a known text format. Call it only if the text cannot be read, because a table's cell may contain any of these
 * lines.
 */
export function textProblemOf(text: string): string | undefined {
  const lines = text
    .slice(0, 64 * 1024)
    .split('\n', 200)
    .map((line) => line.slice(0, 300));
  return isYaml(lines) ? kind('YAML') : problemIn(TEXT, lines.join('\n'));
}

function isYaml(all: readonly string[]): boolean {
  const lines = all.filter((line) => !/^\s*(?:#|$)/.test(line)).slice(0, 50);
  const marked = lines.filter((line) => YAML_KEY.test(line) || YAML_ITEM.test(line));
  const isEnough = marked.length > 1 || (lines.length === 1 && /: \S/.test(marked[0] ?? ''));
  // A long value continues on an indented line. An indented address is a row below a heading with a colon.
  const isContinued = (line: string) => /^\s+(?!\s|\d+\.\d|[\da-f]+:[\da-f:])/i.test(line);
  return isEnough && lines.every((line) => marked.includes(line) || isContinued(line));
}
