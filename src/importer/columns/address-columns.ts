import { macsIn } from '../formats/address-list.ts';
import { IGNORE } from '../formats/columns.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import { hasAddress } from '../formats/spelling.ts';
import { mapFlag } from './choices.ts';
import {
  agree,
  alwaysRepeats,
  AS_HEADINGS_SAY,
  type ColumnEvidence,
  hasAddresses,
  isEmptyColumn,
  mostly,
  namesAddresses,
  preferring,
  repeats,
  type TableReading,
  unreadOf,
  type Verdict,
  withField,
} from './column-evidence.ts';
import type { NameColumns } from './name-columns.ts';
import type { HasOwnAddress } from './safeguards.ts';
import type { TableKind } from './table-kind.ts';
import { OF_NO_MACHINE, PLAIN_ADDRESS } from './vocabulary.ts';

// Decides which columns have the address and the MAC of a machine. For the address, the heading that fits best wins, and the values rule
// out columns or settle a tie. If no heading names the MAC, its column is found by its values.

const OF_GUEST = /\b(?:vm|guest|primary|main)\b/;
const OF_HYPERVISOR = /\b(?:(?<!ansible (?:ssh )?)host|hypervisor|hv|esxi?|node|pve|kvm|cluster|vcenter|sdk)\b/;
const OF_NEIGHBOR = /\b(?:switch|uplink|neighbou?r|peer|parent|bridge|ap|bssid)\b/;
const ADDITIONAL =
  /\b(?:ilo|idrac|ipmi|bmc|oob|nat|vip|floating|backup|old|former|previous|second(?:ary)?|other|additional|[2-9])\b/;

/** How well a heading fits the main address of a machine, best first. */
const FIT = {
  /** `IP Address`, `Primary IP` */
  plain: 0,
  /** `Host IP`, unless the table shows that hosts are hypervisors */
  host: 1,
  /** `LAN IP` */
  qualified: 2,
  /** `IPv6`, or `Node IP` in a table without VMs */
  lesser: 3,
  /** `LAN`, or `Public IP`, which may belong to a router in front of the machine */
  unnamed: 4,
  /** A column that is meant for addresses, but has none in the sample. */
  vacant: 5,
  /** `Old IP`, `iLO`, or a hypervisor's address. Only the user can choose such a column. */
  doubtful: 6,
} as const;

export interface AddressQuestion extends Omit<NameColumns, 'verdicts'> {
  readonly columns: readonly ColumnEvidence[];
  readonly kind: TableKind;
  readonly hasOwnAddress: HasOwnAddress;
}

export function judgeAddresses(question: AddressQuestion): Verdict[] {
  const { columns, hypervisor } = question;
  const main = judgeMain(question);
  const winner = main.readings[0]?.[0]?.[0] ?? withField(columns, 'ip');
  // Ignore the columns with addresses of gateways, hypervisors, and the like. Otherwise they would look like the row's own address, and
  // keep the row from getting a free one.
  const others = columns.filter(
    (column) =>
      (column.field ?? 'ip') === 'ip' &&
      !column.isChosen &&
      column !== winner &&
      column !== hypervisor &&
      hasAddresses(column) &&
      (isSetting(column, question) || isOfHypervisor(column, question)),
  );
  return [main, judgeMac(question), { readings: [others.map((column) => [column, IGNORE])] }];
}

function judgeMain(question: AddressQuestion): Verdict {
  const { columns, machine, hypervisor } = question;
  const known = withField(columns, 'ip');
  if (known && (known.isChosen || known.heading === 'ip')) return AS_HEADINGS_SAY;
  const fits = new Map(
    [...unreadOf(columns), ...(known ? [known] : [])].flatMap((column) => {
      const fit = fitOf(column, question);
      return fit === undefined ? [] : [[column, fit] as const];
    }),
  );
  const bestFit = Math.min(...fits.values());
  const fitting = (test: (fit: number) => boolean) => [...fits].flatMap(([column, fit]) => (test(fit) ? [column] : []));
  const isUnique = (column: ColumnEvidence) => !isShared(column, question);
  const tied = preferring(
    fitting((fit) => fit === bestFit),
    hasAddresses,
    hasIpv4,
    isUnique,
  );
  // The column that the headings have chosen wins a tie, unless it directly follows the hypervisor's column and the tied columns disagree.
  // In `Host, IP, VM, VM IP`, the column `IP` may belong to the host or to the VM.
  const isSettled = (column: ColumnEvidence) =>
    column === known && (hypervisor?.index !== known.index - 1 || tied.every((other) => agree(known, other)));
  const best = tied.some(isSettled)
    ? tied.filter(isSettled)
    : preferring(tied, (it) => it === known || OF_GUEST.test(it.words));
  const [first, second] = best;
  if (!first) return AS_HEADINGS_SAY;
  if (second) return { readings: best.map(asAddress) };

  // If the best column has duplicate addresses, ask the user instead of choosing another column, because the duplicate may only be a
  // mistake in the right column.
  const rivals = fitting((fit) => fit > bestFit && fit <= FIT.unnamed).filter((it) => hasIpv4(it) && isUnique(it));
  if (!isUnique(first) && rivals.length > 0) return { readings: [...rivals, first].map(asAddress) };
  const isClear =
    bestFit === FIT.unnamed
      ? (!known || hasAddresses(known)) && !hasNetworks(columns) && isUnique(first)
      : bestFit !== FIT.doubtful;
  if (!isClear) return { readings: [asAddress(first), [[first, IGNORE]]] };
  if (first !== known) return { readings: [asAddress(first)] };
  if (bestFit !== FIT.host || machine?.field !== 'vm_id') return AS_HEADINGS_SAY;
  const warning = `${quotedExcerpt(first.heading)} is read as the address of each VM. If it has the addresses of hypervisors, add ${mapFlag(first, IGNORE)}`;
  return { readings: [], warning };
}

/** Returns undefined for a column that cannot have the main address. */
function fitOf(column: ColumnEvidence, question: AddressQuestion): number | undefined {
  const { words, field, values } = column;
  const isKnown = field === 'ip';
  const isPlain = PLAIN_ADDRESS.test(words);
  if (isKnown ? !isEmptyColumn(column) && !values.some(hasAddress) : !hasAddresses(column)) {
    return isKnown || (isPlain && isEmptyColumn(column)) ? FIT.vacant : undefined;
  }
  if (isPlain) return FIT.plain;
  if (isKnown) {
    if (isOfHypervisor(column, question)) return FIT.doubtful;
    return OF_HYPERVISOR.test(words) ? FIT.host : words.includes('ipv6') ? FIT.lesser : FIT.plain;
  }
  if (isSetting(column, question) || !values.some((value, row) => question.hasOwnAddress(value, row))) return undefined;
  if (OF_HYPERVISOR.test(words) || column === question.hypervisor) {
    if (isShared(column, question)) return undefined;
    return question.kind === 'vms' || !namesAddresses(words) ? FIT.doubtful : FIT.lesser;
  }
  // If a table has both `Old IP` and `New IP`, either address may be the one in use.
  const isPlanned = /\bnew\b/.test(words) && question.columns.some((other) => /\bold\b/.test(other.words));
  if (ADDITIONAL.test(words) || isPlanned) return FIT.doubtful;
  return namesAddresses(words) && !/\b(?:public|external)\b/.test(words) ? FIT.qualified : FIT.unnamed;
}

function isShared(column: ColumnEvidence, { columns, machine }: AddressQuestion): boolean {
  return repeats(column, machine, withField(columns, 'vrf'));
}

/** Whether a column has a setting of the machines, such as their gateway or the proxy that they share. */
function isSetting(column: ColumnEvidence, { columns, machine }: AddressQuestion): boolean {
  const { words, field } = column;
  if (field === 'ip' || PLAIN_ADDRESS.test(words)) return false;
  if (OF_NO_MACHINE.test(words)) return true;
  // Repeated values under a heading such as `LAN IP` may be a mistake, so they do not make the column a shared setting.
  if (!hasNetworks(columns) || (namesAddresses(words) && !/\b(?:server|proxy)\b/.test(words))) return false;
  return alwaysRepeats(column, machine, withField(columns, 'vrf'));
}

/** Whether a heading such as `Host IP` means the hypervisor: the table names hypervisors too, or its machines share the address. */
function isOfHypervisor(column: ColumnEvidence, question: AddressQuestion): boolean {
  const { machine, hypervisor } = question;
  if (!OF_HYPERVISOR.test(column.words) || !machine || machine.words === 'host') return false;
  return (hypervisor !== undefined && !agree(hypervisor, machine)) || isShared(column, question);
}

function judgeMac({ columns, machine }: AddressQuestion): Verdict {
  if (withField(columns, 'mac')) return AS_HEADINGS_SAY;
  // Twelve digits without separators may be a serial number.
  const hasMacs = (column: ColumnEvidence) =>
    mostly(
      column,
      (value) =>
        macsIn(value).length > 0 && (/[:-]..[:-]/.test(value) || /\b(?:macs?|client|unique)\b/.test(column.words)),
    );
  const [only, other] = unreadOf(columns).filter(
    (column) =>
      ![OF_NO_MACHINE, OF_HYPERVISOR, OF_NEIGHBOR, ADDITIONAL].some((words) => words.test(column.words)) &&
      hasMacs(column) &&
      !repeats(column, machine),
  );
  return only && !other ? { readings: [[[only, 'mac']]] } : AS_HEADINGS_SAY;
}

function hasNetworks(columns: readonly ColumnEvidence[]): boolean {
  return withField(columns, 'network', 'network_id', 'cidr', 'subnet', 'prefix') !== undefined;
}

function hasIpv4(column: ColumnEvidence): boolean {
  return mostly(column, (value) => value.includes('.'));
}

function asAddress(column: ColumnEvidence): TableReading {
  return [[column, 'ip']];
}
