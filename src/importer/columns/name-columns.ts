import { headingKeyOf, IGNORE } from '../formats/columns.ts';
import { quotedExcerpt } from '../../base/input/file-error.ts';
import type { InputRow } from '../formats/table.ts';
import { parseWholeNumber } from './cells.ts';
import { mapFlag } from './choices.ts';
import {
  agree,
  AS_HEADINGS_SAY,
  type ColumnEvidence,
  hasAddresses,
  isEmptyColumn,
  mostly,
  preferring,
  repeats,
  type TableReading,
  unreadOf,
  unreadUnder,
  type Verdict,
  withField,
} from './column-evidence.ts';
import type { TableKind } from './table-kind.ts';
import { HYPERVISOR_HEADINGS, NAME_HEADINGS, RANGE_HEADINGS, VAGUE_NAME_HEADINGS } from './vocabulary.ts';

// Decides which column names the machines of a table, and which names their hypervisors.

/** The words of the headings that people use both for a machine and for its hypervisor. */
const MACHINE_OR_HYPERVISOR = /^(?:host|host name|computer name|server name)$/;
const PLACE_OF_VM =
  /^(?:(?:current|physical|parent|cluster|compute|vm|kvm|esxi?|vmware|xen|hyper v|pve|proxmox) )?(?:host(?: machine| system)?|hypervisor|node|server|parent|esxi?|proxmox|cluster)$/;
const HYPERVISOR_NAME = /(?:^|[^a-z])(?:esxi?|hv|hyper-?v|pve|kvm|xen)(?![a-z])/i;
const FOREIGN_HYPERVISOR = /(?<![a-z])(?:esx|vmware|ntnx|nutanix|xcp|(?:ahv|hyper-?v)(?![a-z]))/i;
const PRODUCT = /^(?:KVM|QEMU|Proxmox|Xen|libvirt)(?:[ /].*)?$/;
const PORT_NAME =
  /^(?:network adapter|(?:eth|en[ops]|nic|vlan|bond|ethernet|port) ?\d|(?:[lw]an|dmz|mgmt|management|public|private|(?:in|ex)ternal|uplink|backup|storage)$)/i;
const FLAG =
  /^(?:y|n|j|x|yes|no|true|false|ja|nein|oui|non|[\u2611\u2705\u2713\u2714]\uFE0F?|vm|virtual|physical|kvm|qemu|lxc|ct|vmware)$/iu;
/** A text such as `Mini PC` or `Tower`, which describes a machine instead of naming it. */
const DESCRIPTIVE = /\s|^\p{Lu}\p{Ll}+$/u;

const DEVICE =
  'device|system|component|equipment|appliance|asset|machine|server|computer|host|instance|guest|container|display';
/** The words of a heading that may name any device. Without `name`, a heading such as `Switch` says where a device is plugged in. */
const DEVICE_HEADING = new RegExp(
  `^(?:(?:${DEVICE}|vm) (?:or )?)?(?:(?:${DEVICE})(?: ?name| vm)?|(?:switch|router|firewall|printer|camera|node|ap|access point) ?name)$`,
);
/** What a column such as `System` or `Device` has if it describes the machines or their interfaces instead of naming them. */
const SYSTEM_OR_KIND =
  /^(?:(?:linux|windows|debian|ubuntu|centos|rhel|freebsd|macos|android)(?: .*)?|physical|virtual|yes|no|(?:(?:vm|vir)?br|wlan|wg|tun|tap|docker|igb|em)\d)$/i;

export interface NameColumns {
  readonly verdicts: readonly Verdict[];
  /** The column that tells the machines apart. */
  readonly machine: ColumnEvidence | undefined;
  /** The column that names their hypervisors, even if it is not imported. */
  readonly hypervisor?: ColumnEvidence | undefined;
}

/** Ignores a column with the heading `VM` if it only says whether each machine is virtual. */
export function judgeVmColumn(columns: readonly ColumnEvidence[], sample: readonly InputRow[]): Verdict {
  const vm = withField(columns, 'vm_id');
  if (!vm || vm.isChosen || !/^(?:vm|virtual machine)$/.test(vm.words)) return AS_HEADINGS_SAY;
  const cells = sample.map((row) => row.cells[vm.index] ?? '');
  // A lone `1` does not count as a yes-or-no value, because it is more likely the number of a VM.
  const isFlag = (cell: string) => FLAG.test(cell) || (cell === '0' && cells.length > 1);
  const hasOnlyFlags = vm.values.every((value) => value === '' || value === '1' || isFlag(value));
  const name = withField(columns, 'hostname') ?? unreadUnder(columns, [...NAME_HEADINGS, 'host'])[0];
  if (!hasOnlyFlags || !(cells.some(isFlag) || (name && repeats(vm, name)))) return AS_HEADINGS_SAY;
  const warning = `the column ${quotedExcerpt(vm.heading)} is not imported, because it only says whether a machine is virtual. If it has the IDs of VMs, add ${mapFlag(vm, 'vm_id')}`;
  return { readings: [[[vm, IGNORE]]], warning };
}

export function judgeNames(columns: readonly ColumnEvidence[], kind: TableKind): NameColumns {
  const vm = withField(columns, 'vm_id');
  return vm ? namesOfVms(columns, vm) : namesOfMachines(columns, kind);
}

/** Looks for names under a heading such as `Device`, in a table of addresses that has no better column for them. */
export function judgeDeviceColumns(columns: readonly ColumnEvidence[]): Verdict {
  const ip = withField(columns, 'ip');
  const hasNames = withField(columns, 'hostname', 'vm_id') ?? unreadUnder(columns, ['host', 'name'])[0];
  // In a list of ranges, a name would decide that the ranges are in use.
  if (!ip || hasNames || RANGE_HEADINGS.map(headingKeyOf).includes(headingKeyOf(ip.heading))) return AS_HEADINGS_SAY;

  const candidates = unreadOf(columns).filter(
    (it) => DEVICE_HEADING.test(it.words) && !isEmptyColumn(it) && !hasAddresses(it) && !namesPorts(it),
  );
  // A name repeats if each port of a device has a row. Otherwise, a value that repeats is a kind of device, or a hypervisor.
  const hasPorts = withField(columns, 'nic') !== undefined || columns.some(namesPorts);
  const names = candidates.filter(
    (it) => !mostly(it, (value) => SYSTEM_OR_KIND.test(value)) && (hasPorts || !repeats(it, undefined)),
  );

  const [best, other] = preferring(
    names,
    ({ words }) => words.endsWith('name'),
    (it) => !mostly(it, (value) => DESCRIPTIVE.test(value)),
  );
  if (best && !other) return { readings: [[[best, 'hostname']]] };

  const [first] = best ? [best] : candidates;
  if (!first) return AS_HEADINGS_SAY;
  const doubt = other
    ? `${quotedExcerpt(other.heading)} may have them too`
    : 'its values repeat or describe the devices';
  const warning = `the column ${quotedExcerpt(first.heading)} is not read as names, because ${doubt}. To read it, add ${mapFlag(first, 'hostname')}`;
  return { readings: [], warning };
}

function namesOfVms(columns: readonly ColumnEvidence[], vm: ColumnEvidence): NameColumns {
  const known = withField(columns, 'hostname');
  const isId =
    headingKeyOf(vm.heading).endsWith('id') || mostly(vm, (value) => typeof parseWholeNumber(value) === 'number');
  // If the table has ippool's own heading `vm_id`, a name that several VMs share is more likely the name of their network.
  const isOfVms = (column: ColumnEvidence) => !namesPorts(column) && (vm.heading !== 'vm_id' || !repeats(column, vm));
  const name = isId ? unreadUnder(columns, NAME_HEADINGS).find(isOfVms) : vm;
  const named: TableReading = name && name !== vm ? [[name, 'hostname']] : [];
  const hosts = withField(columns, 'host') ? [] : unreadUnder(columns, ['host', ...HYPERVISOR_HEADINGS]);
  const [hypervisor] = preferring(
    hosts,
    (column) => !namesProducts(column),
    (column) => !agree(column, vm),
    (column) => signsOfHypervisors(column, vm).length > 0,
  );
  const ofHosts = hypervisor ? judgeHypervisor(columns, hosts, hypervisor, vm, known ?? name) : AS_HEADINGS_SAY;
  // A heading such as `Server` is too vague to import, but its values still tell two VMs of one name apart.
  const places = unreadOf(columns).filter(
    (it) => PLACE_OF_VM.test(it.words) && !hasAddresses(it) && !isEmptyColumn(it),
  );
  const [place] = preferring(places, ({ words }) => !words.endsWith('cluster'));
  const names = { machine: vm, hypervisor: hypervisor ?? place };
  if (!known) return { ...names, verdicts: [{ readings: [named] }, ofHosts] };

  const signs = known.isChosen ? [] : signsOfHypervisors(known, vm);
  // In the output of Hyper-V's commands, ComputerName is the hypervisor.
  const isHyperV =
    known.heading === 'ComputerName' && columns.some((it) => it.heading === 'VMName' && !agree(known, it));
  if (name && !known.isChosen && (isHyperV || isOverruled(known, signs))) {
    return { machine: vm, hypervisor: hypervisor ?? known, verdicts: [takenForHypervisor(known, named), ofHosts] };
  }
  const doubt = signs.length > 0 ? mayBeHypervisor(known, mapFlag(known, IGNORE)) : AS_HEADINGS_SAY;
  return { ...names, verdicts: [doubt, ofHosts] };
}

/**
 * Checks the values of the column that best fits the hypervisor.
 *
 * @param hosts all columns whose headings fit a hypervisor
 * @param name the column that gives the VMs their host names
 */
function judgeHypervisor(
  columns: readonly ColumnEvidence[],
  hosts: readonly ColumnEvidence[],
  best: ColumnEvidence,
  vm: ColumnEvidence,
  name: ColumnEvidence | undefined,
): Verdict {
  const heading = quotedExcerpt(best.heading);
  const isOurs = best.heading === 'host';

  // No agent runs on VMware, Nutanix, XCP-ng, or Hyper-V, so a VM that is assigned to such a host could not start anywhere.
  const isForeign =
    hosts.some((host) => mostly(host, (value) => FOREIGN_HYPERVISOR.test(value))) ||
    columns.some((column) => mostly(column, (value) => /^poweredOn$/i.test(value)));
  if (isForeign && !isOurs) {
    const warning = `the column ${heading} is not imported, because ippool has no agent for such hypervisors. To import it, add ${mapFlag(best, 'host')}`;
    return { readings: [hosts.map((host) => [host, IGNORE])], warning };
  }
  if (hasAddresses(best)) return AS_HEADINGS_SAY;

  // If another column names the hypervisor, `Host` names the VM itself.
  const own = hosts.filter((column) => column !== best && column.words === 'host');
  const readings: TableReading[] = [
    [[best, 'host'], ...own.map((it) => [it, name || hasAddresses(it) ? IGNORE : 'hostname'] as const)],
  ];

  if (namesProducts(best)) {
    return {
      readings,
      warning: `${heading} is read as the names of hypervisors. If it has their kinds, add ${mapFlag(best, IGNORE)}`,
    };
  }

  const count = new Set(best.values.filter((value) => value !== '')).size;
  const isOnePerVm = best.words === 'host' && !agree(best, vm) && signsOfHypervisors(best, vm).length === 0;
  if (!isOnePerVm || (name && (name !== vm || count < 2))) return { readings };
  const warning = `${heading} is read as the hypervisor of each VM. If it has the VMs' own names, add ${mapFlag(best, 'hostname')}`;
  return { readings, warning };
}

/** Chooses between a heading such as `Host`, which ranks first, and one such as `Name`. */
function namesOfMachines(columns: readonly ColumnEvidence[], kind: TableKind): NameColumns {
  const known = withField(columns, 'hostname') ?? unreadUnder(columns, ['host'])[0];
  const [name] = unreadUnder(columns, [...NAME_HEADINGS, ...VAGUE_NAME_HEADINGS]);
  const other = unreadUnder(columns, ['host', ...HYPERVISOR_HEADINGS]).find(
    (column) => column !== known && !namesProducts(column) && (kind === 'vms' || repeats(column, known ?? name)),
  );
  const decided = (verdict: Verdict, machine = known ?? name, hypervisor = other): NameColumns => ({
    verdicts: [verdict],
    machine,
    hypervisor,
  });
  if (name && namesPorts(name)) {
    // PowerCLI lists each NIC with its VM as the parent.
    const [parent] = known ? [] : unreadUnder(columns, ['parent']);
    if (parent) return decided({ readings: [[[parent, 'vm_id']]] }, parent);
    if (kind !== 'vms') return decided(AS_HEADINGS_SAY);
  }
  if (!known || known.isChosen || (name && agree(known, name))) return decided(AS_HEADINGS_SAY);
  if (!name) {
    const isDoubtful = signsOfHypervisors(known, undefined).length > 1;
    return decided(isDoubtful ? mayBeHypervisor(known, mapFlag(known, IGNORE)) : AS_HEADINGS_SAY);
  }

  const named: TableReading = [[name, 'hostname']];
  if (known.words === 'host' && hasAddresses(known)) return decided({ readings: [[...named, [known, IGNORE]]] }, name);
  const signs = signsOfHypervisors(known, name);
  const isHost = known.words === 'host' || known.heading === 'ComputerName';
  const isFirst = name.index < known.index;
  const isName = !mostly(name, (value) => DESCRIPTIVE.test(value)) && !repeats(name, known);
  // Decide whether the rows are guests. A table that names each hypervisor only once may be a list of hypervisors, and a table that repeats
  // a machine's name may list the ports of machines.
  const listsGuests = signs.includes('shared')
    ? signs.length > 1 || isName || (isFirst && !repeats(name, known))
    : isName && (isFirst || name.words === 'name');
  if ((kind === 'vms' && isHost && !other) || ((kind === 'vms' || listsGuests) && isOverruled(known, signs))) {
    return decided(takenForHypervisor(known, named), name, known);
  }
  const isOpen = isHost && isName && name.words === 'name' && !other;
  if (isOpen && isFirst) return decided({ readings: [[...named, [known, IGNORE]], [[known, 'hostname']]] });
  return decided(isOpen || signs.length > 0 ? mayBeHypervisor(known, mapFlag(name, 'hostname')) : AS_HEADINGS_SAY);
}

function namesProducts(column: ColumnEvidence): boolean {
  return mostly(column, (value) => PRODUCT.test(value));
}

function namesPorts(column: ColumnEvidence): boolean {
  return mostly(column, (value) => PORT_NAME.test(value));
}

type Sign = 'shared' | 'named';

/** Returns the signs that a column names hypervisors: several machines share a value, or the values look like `esx1`. */
function signsOfHypervisors(column: ColumnEvidence, machine: ColumnEvidence | undefined): Sign[] {
  if (machine && agree(column, machine)) return [];
  const isNamedSo = (each: ColumnEvidence) => mostly(each, (value) => HYPERVISOR_NAME.test(value));
  return [
    ...(repeats(column, machine) ? ['shared' as const] : []),
    ...(isNamedSo(column) && !(machine && isNamedSo(machine)) ? ['named' as const] : []),
  ];
}

/**
 * Whether the signs suffice to treat a column of host names as the hypervisor. One sign is enough for a heading that also fits a
 * hypervisor, and other headings need both. ippool's own heading `hostname` is never overruled.
 */
function isOverruled({ heading, words }: ColumnEvidence, signs: readonly Sign[]): boolean {
  return heading !== 'hostname' && signs.length >= (MACHINE_OR_HYPERVISOR.test(words) ? 1 : 2);
}

function takenForHypervisor(column: ColumnEvidence, named: TableReading): Verdict {
  const warning = `the column ${quotedExcerpt(column.heading)} is not imported, because it seems to name hypervisors. If it has the machines' own names, add ${mapFlag(column, 'hostname')}`;
  return { readings: [[...named, [column, IGNORE]]], warning };
}

function mayBeHypervisor({ heading }: ColumnEvidence, flag: string): Verdict {
  return {
    readings: [],
    warning: `${quotedExcerpt(heading)} is read as the host name. If it names the hypervisors of the machines, add ${flag}`,
  };
}
