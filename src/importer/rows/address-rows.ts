import { METADATA_FIELDS } from '../../api/metadata/metadata-fields.ts';
import { macsIn } from '../formats/address-list.ts';
import { type Fields, headingKeyOf, IGNORE } from '../formats/columns.ts';
import { dateIn } from '../formats/date.ts';
import { lineError, quotedExcerpt, type Warn } from '../../base/input/file-error.ts';
import {
  addressesWithin,
  addressIn,
  completed,
  endsIn,
  networkIn,
  prefixLengthIn,
  withoutPadding,
} from '../formats/spelling.ts';
import type { InputRow } from '../formats/table.ts';
import { rangesInUnreadCell } from '../formats/unread-cell.ts';
import { BITS, parseAddress } from '../../base/net/address.ts';
import { type Cidr, contains, parseCidr } from '../../base/net/cidr.ts';
import { formatRange, parseRange, type Range } from '../../base/net/range.ts';
import { isForVms, saysDynamic } from '../columns/bands.ts';
import { parseMetadata } from '../../api/metadata/metadata-text.ts';
import { commonOf, flagOf, FREE, parseWholeNumber } from '../columns/cells.ts';
import type { BareRange, Converted, ImpliedNetwork } from './file-rows.ts';
import type { VrfNames } from '../columns/foreign-names.ts';
import { aliasesAmong, ptrIn } from './further-names.ts';
import type { TableLayout } from '../columns/layout.ts';
import { mapFlag, type ReadChoices } from '../columns/choices.ts';
import { type TitledNetwork, titledNetworksOf, whyTitle } from '../columns/titled-network.ts';
import type { VlanCell } from './vlans.ts';

export interface AddressRowsOptions {
  /** The name of the table, for messages. */
  readonly file: string;
  readonly layout: TableLayout;
  readonly choices: ReadChoices;
  readonly vrfs: VrfNames;
  /** The networks that the titles or the name of the sheet mention. */
  readonly titled: () => readonly TitledNetwork[];
  /** Called with a row that is the heading of a network. */
  readonly onHeading: (row: InputRow) => void;
  /** Called with the gateway of a title, if a row gives that address to a VM and would therefore stop the import. */
  readonly onVmGateway: (ip: string) => void;
  readonly imply: (network: ImpliedNetwork) => void;
  /** Called with the network of an address that has a prefix length, such as `10.0.1.5/23`. */
  readonly onPrefix: (cidr: Cidr) => void;
  /** Called with a gateway whose network the row does not describe. */
  readonly onGateway: (ip: string) => void;
  /** Called with the VLAN of a row, even if the row says that its address is free. */
  readonly onVlan: (line: number, cell: VlanCell) => void;
  /** Whether a row, or the title of its table, says that the range of the row is in use. */
  readonly isInUse: (row: InputRow) => boolean;
  /** Whether the heading above the table is about DHCP. */
  readonly isDynamic: boolean;
  /** Called for a range that has no owner. */
  readonly onBareRange: (line: number, range: BareRange) => void;
}

const IN_USE = /^(?:active|allocated|assigned|reserved|used|in use|static|dhcp|slaac|online|offline|up|down|taken)$/i;
/** The states of a VM, or of a reservation in Windows DHCP. The address is in use in all of these states. */
const OF_MACHINE =
  /^(?:running|stopped|paused|suspended|saved|frozen|shut ?off|(?:powered ?)?o(?:n|ff)|(?:in)?activereservation)$/i;
/** The fields that identify the owner or the use of an address. */
const NAMING: readonly string[] = [
  'vm_id',
  'hostname',
  'mac',
  'description',
  'status',
  'tags',
  'role',
  'purpose',
  'labels',
];

/** Turns the rows of a table of addresses into requests, which the service checks. */
export class AddressRows {
  readonly #options: AddressRowsOptions;
  readonly #fields: ReadonlySet<string | undefined>;
  readonly #hasNames: boolean;
  /** Warnings that may apply to many rows, keyed by their text so that each is reported once. */
  readonly #notes = new Map<string, { readonly line: number; last: number; count: number }>();

  constructor(options: AddressRowsOptions) {
    this.#options = options;
    this.#fields = new Set(options.layout.columns.map(({ field }) => field));
    this.#hasNames = NAMING.some((field) => this.#fields.has(field));
  }

  /** @throws PoolError `import_refused` for a date or a VRF that is ambiguous */
  convert(values: Fields, row: InputRow, vlan?: string): Converted {
    const { line } = row;
    const { layout, vrfs, choices } = this.#options;
    const { status = '', vm_id, labels, mac, nic } = values;

    const heading = this.#headingOf(values, line);
    if (heading) {
      this.#options.onHeading(row);
      return { skipped: whyTitle(heading) };
    }

    const block = this.#blockOf(values, line);
    if ('invalid' in block && FREE.test(status)) return { skipped: `it is ${status.toLowerCase()}`, kind: 'free' };
    if ('skipped' in block || 'invalid' in block) return block;

    const changes: string[] = [];
    // In NetBox, an address without a VRF is in the global table.
    const isGlobal = layout.isNetBox && this.#fields.has('vrf') && values.vrf === undefined;
    const common = commonOf(isGlobal ? { ...values, vrf: 'Global' } : values, layout, vrfs, changes);
    const place = this.#placeOf(values, block.ip, common.vrf, line, changes);
    if (block.ip !== undefined && vlan !== undefined) {
      this.#options.onVlan(line, { ip: block.ip, vrf: common.vrf, text: vlan });
    }

    if (FREE.test(status)) return { skipped: `it is ${status.toLowerCase()}`, kind: 'free' };
    if (status !== '' && !IN_USE.test(status) && !OF_MACHINE.test(status) && this.#notes.size < 20) {
      this.#note(line, `the status ${quotedExcerpt(status)} is unknown, and counts as in use`);
    }
    if (block.ip === undefined && vm_id === undefined && (place.network ?? place.cidr) !== undefined) {
      this.#note(line, 'a row without an address or a VM gets a new address at each run');
    }
    if (block.ip !== undefined && this.#hasNames && NAMING.every((field) => FREE.test(values[field] ?? 'free'))) {
      if (choices.skipsUnnamed && flagOf(values.gateway) !== true) {
        return { skipped: 'it has only an address', kind: 'free' };
      }
      this.#note(
        line,
        'an address without a name or a status counts as in use; ippool import --skip-unnamed leaves it out',
      );
    }
    const range = block.end_ip === undefined ? undefined : parseRange(`${block.ip}-${block.end_ip}`);
    if (range && this.#isLeftToVms(range, values, row)) return { skipped: `${formatRange(range)} is for VMs` };

    if (nic !== undefined && vm_id === undefined) {
      changes.push(`without the NIC ${quotedExcerpt(nic)}: the row names no VM`);
    }
    const [firstMac = mac, secondMac] = mac === undefined ? [] : macsIn(mac);
    if (secondMac !== undefined) changes.push('without a MAC, because it has several: give each NIC its own row');
    const primary = flagOf(values.primary);
    if (typeof primary === 'string') changes.push(`without primary ${quotedExcerpt(primary)}: expected true or false`);

    // The fields are listed one by one, because spreading the objects would take longer than the rest of this method.
    const item = {
      network: place.network,
      cidr: place.cidr,
      ip: block.ip,
      end_ip: block.end_ip,
      prefix: block.prefix,
      prefix_length: block.prefix_length,
      vrf: common.vrf,
      description: common.description,
      role: common.role,
      tags: common.tags,
      count: parseWholeNumber(values.count),
      vm_id,
      nic: vm_id && nic,
      hostname: layout.isForeign ? values.hostname?.replace(/\.$/, '') : values.hostname,
      mac: secondMac === undefined ? firstMac : undefined,
      ttl: parseWholeNumber(values.ttl),
      expires_at: this.#endOf(values.expires_at, line),
      purpose: values.purpose,
      environment: values.environment,
      labels: labels && (parseMetadata(METADATA_FIELDS.labels, labels) ?? labels),
      floating: flagOf(values.floating),
      host: values.host,
      aliases: values.aliases && aliasesAmong(values.aliases.match(/[^\s,;]+/g) ?? [], changes),
      ptr: values.ptr && ptrIn(values.ptr, changes),
      primary: primary === true ? true : undefined,
    };
    return { item, changes };
  }

  /** Reports the warnings that have been collected for the rows so far. */
  warnOfRows(warn: Warn): void {
    for (const [text, { line, count }] of this.#notes) {
      warn(`${this.#options.file}: line ${line}${count === 1 ? '' : ` and ${count - 1} more`}: ${text}`);
    }
  }

  #note(line: number, text: string): void {
    const note = this.#notes.get(text);
    if (!note) {
      this.#notes.set(text, { line, last: line, count: 1 });
    } else if (note.last !== line) {
      note.last = line;
      note.count = note.count + 1;
    }
  }

  /** Notes a range that has no owner, and returns whether its row leaves it to VMs. */
  #isLeftToVms(range: Range, values: Fields, row: InputRow): boolean {
    const { layout, onBareRange, isDynamic } = this.#options;
    // Under the heading "Name", the hostname may be the name of a network.
    const isHost = layout.columns.some(
      ({ field, heading }) => field === 'hostname' && headingKeyOf(heading) !== 'name',
    );
    const name = isHost && !/^(?:vms|virtual machines)$/i.test(values.hostname ?? '') ? values.hostname : undefined;
    if ((values.vm_id ?? values.mac ?? name) !== undefined) return false;

    const { heading = '', isChosen = false } = layout.columns.find(({ field }) => field === 'ip') ?? {};
    // The ranges are in use if the user has said so, or if they come from an export of NetBox or ippool, which lists only used ranges.
    if (isChosen || layout.isNetBox || (heading === 'ip' && this.#fields.has('end_ip'))) return false;

    const hasStatus = IN_USE.test(values.status ?? '');
    const isInUse = hasStatus || this.#options.isInUse(row);
    const label = isDynamic ? 'DHCP' : row.cells.join('\t');
    onBareRange(row.line, { isInUse, isDynamic: saysDynamic(label) });
    if (!hasStatus && isForVms({ range, label })) return true;

    if (!isInUse && ['subnet', 'cidr', 'network'].some((field) => this.#fields.has(field))) {
      const remedy = `if it is what ippool may allocate, add --map '${heading}=ranges'`;
      this.#note(row.line, `a range without an owner counts as in use; ${remedy}`);
    }
    return false;
  }

  /** The network of a row that has only a text such as `Office 10.0.1.0/24`. */
  #headingOf(values: Fields, line: number): TitledNetwork | undefined {
    const [text = '', other] = Object.values(values);
    if (other !== undefined || !this.#fields.has('ip') || !/\p{L}/u.test(text) || !text.includes(' ')) return undefined;
    return titledNetworksOf([{ line, cells: [text] }])[0];
  }

  /** The address, range, or prefix of a row. */
  #blockOf(values: Fields, line: number): Block | Exclude<Converted, { item: unknown }> {
    const { ip: cell, prefix, end_ip } = values;
    if (prefix !== undefined && !isLength(prefix)) return { ip: cell ?? prefix.split('/')[0], prefix };
    const prefix_length = parseWholeNumber(values.prefix_length);
    if (cell === undefined) return { ip: undefined, end_ip, prefix_length };
    if (Object.keys(values).length === 1 && !/\d[.:,]|:[\d:a-f]/i.test(cell)) {
      return { skipped: `${quotedExcerpt(cell)} is a heading or a remark, not an address` };
    }

    const [first = '', last = end_ip, more] = endsIn(cell);
    const [text = ''] = first.split(/[ /]/, 1);
    const ip = withoutPadding(text);
    const around = text === first ? undefined : networkIn(first);
    if (!parseAddress(ip) || more !== undefined || (text !== first && !around)) {
      return {
        invalid: `${quotedExcerpt(cell)} is not an IP address, or a range such as 10.0.1.10-10.0.1.20`,
        field: 'ip',
        used: rangesInUnreadCell(end_ip === undefined ? cell : [cell, end_ip].flatMap(addressesWithin).join('-')),
      };
    }
    if (ip !== text) this.#note(line, `leading zeros in an address are read as decimal`);

    // NetBox writes every address with its prefix length. In a /31 or /32, the first address is a host's too.
    const subnet = text === first || this.#options.layout.isNetBox ? undefined : parseCidr(withoutPadding(first));
    if (subnet && subnet.prefixLength < BITS[subnet.family] - 1 && last === undefined) {
      return {
        invalid: `${cell} is a network, not an address: ${remedyForNetwork(this.#options.layout)}`,
        field: 'ip',
      };
    }

    if (around && around.prefixLength < BITS[around.family] - 1) this.#options.onPrefix(around);
    const end = last && completed(last.replace(/\/\d+$/, ''), ip);
    return { ip, end_ip: end && withoutPadding(end), prefix_length };
  }

  /** Returns the network that a row asks for. A network that the row merely mentions is recorded as implied, and added if it is missing. */
  #placeOf(values: Fields, ip: string | undefined, vrf: string | undefined, line: number, changes: string[]): Place {
    const { subnet, netmask, prefix, gateway } = values;
    const cidr = isLength(values.cidr) ? undefined : values.cidr;
    const network = values.network ?? values.network_id ?? (this.#fields.has('ip') ? undefined : subnet);
    if (ip === undefined) return { network, cidr };

    const mask = netmask ?? [subnet, values.cidr, prefix].find(isLength);
    const titled = this.#options.titled().find((each) => isAround(each.cidr, ip));
    if (titled?.gateway === ip && values.vm_id !== undefined && !this.#options.layout.isForeign) {
      this.#options.onVmGateway(ip);
    }

    const masked = mask === undefined ? undefined : networkIn(isLength(mask) ? `${ip}/${mask}` : mask);
    if (mask !== undefined && !masked) {
      changes.push(`without the netmask ${quotedExcerpt(mask)}: expected one such as 255.255.255.0 or /24`);
    }
    const mentioned = networkIn(subnet ?? '') ?? masked;
    const around = [mentioned, titled?.cidr].find((each) => each && isAround(each, ip));

    // phpIPAM marks the row of the gateway with Yes.
    const router = flagOf(gateway) === true ? ip : (addressIn(gateway ?? '') ?? titled?.gateway);
    if (around) {
      this.#options.imply({
        line,
        cidr: around,
        isTentative: around === titled?.cidr && titled.isTentative,
        vrf,
        gateway: router !== undefined && isAround(around, router) ? router : undefined,
      });
    } else if (router !== undefined) {
      this.#options.onGateway(router);
    }

    // A network address without a prefix length, as under the headings "Network, Netmask, IP", does not identify a network.
    return { network: around && addressIn(network ?? '') !== undefined ? undefined : network, cidr };
  }

  #endOf(cell: string | undefined, line: number): string | undefined {
    if (cell === undefined || /^(?:never|infinite)$/i.test(cell)) return undefined;
    const date = dateIn(cell, this.#options.choices.dates);
    if (typeof date === 'string') return date;
    throw lineError(this.#options.file, line, `has the expiry ${quotedExcerpt(cell)}, which ${date.ambiguity}`);
  }
}

interface Block {
  readonly ip: string | undefined;
  readonly end_ip?: string | undefined;
  readonly prefix?: string;
  readonly prefix_length?: number | string | undefined;
}

interface Place {
  readonly network: string | undefined;
  readonly cidr: string | undefined;
}

/** Returns the advice for a network in the column of addresses. A list of networks can have no such column. */
function remedyForNetwork({ columns }: TableLayout): string {
  const addresses = columns.find(({ field }) => field === 'ip');
  return addresses && columns.some(({ field, isChosen }) => field === 'cidr' && isChosen)
    ? `a run imports only one column of networks, so add ${mapFlag(addresses, IGNORE)}`
    : "write it as a range, or add --map 'HEADING=cidr' if the file lists networks";
}

function isLength(cell: string | undefined): boolean {
  return cell !== undefined && prefixLengthIn(cell) !== undefined;
}

/** A /32 or /128 describes the address itself, not a network around it. */
function isAround(cidr: Cidr, ip: string): boolean {
  const address = parseAddress(ip);
  return address !== undefined && cidr.prefixLength < BITS[cidr.family] && contains(cidr, address);
}
