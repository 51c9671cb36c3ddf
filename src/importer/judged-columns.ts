import { macsIn } from '../input/address-list.ts';
import { type Column, IGNORE, keyOf } from '../input/columns.ts';
import { hasAddress } from '../input/spelling.ts';
import type { Row } from '../input/table.ts';
import {
  agree,
  alwaysRepeats,
  type Evidence,
  evidenceOf,
  hasAddresses,
  isEmpty,
  mostly,
  namesAddresses,
  repeats,
} from './column-evidence.ts';
import { HYPERVISOR_HEADINGS } from './vocabulary.ts';

// Decides which columns have the address, the name, and the MAC of a machine, by their values as well as their headings. It never
// overrules the user's choices or ippool's own headings.

/** One interpretation of a table: the field of each of some columns. */
export type Reading = readonly (readonly [column: Column, field: string])[];

// Words in a heading that say whose address a column has.
const OF_GUEST = /\b(?:vm|guest)\b(?! host)/;
const MAIN = /\b(?:primary|main)\b/;
const UNQUALIFIED = /^(?:ips|ip(?:v4)? (?:addresses|address es|s))$/;
const OF_NEIGHBOR = /\b(?:switch|uplink|neighbou?r|peer|parent|bridge|ap|bssid)\b/;
const OF_HYPERVISOR = /\b(?:host|hypervisor|hv|esxi?|node|pve|kvm|cluster|vcenter|sdk)\b/;
const OF_NO_MACHINE =
  /\b(?:gateway|gw|router|dns|name ?servers?|ntp|wins|dhcp server|scope(?:id)?|subnet|broadcast|version|firmware)\b/;
const ADDITIONAL =
  /\b(?:ilo|idrac|ipmi|bmc|oob|nat|public|external|vip|floating|backup|old|previous|second(?:ary)?|other|additional|[2-9])\b/;

/** The normalized headings of columns that may contain the names of machines, best first. */
const NAMES: readonly string[] = ['vmname', 'name', 'vm', 'virtualmachine', 'guestname', 'displayname'];
const VAGUE_NAMES: readonly string[] = ['guest', 'machine', 'machinename', 'instance', 'instancename', 'server'];
const HOSTS: readonly string[] = ['host', ...HYPERVISOR_HEADINGS].map(keyOf);
const HYPERVISOR_NAME = /(?:^|[^a-z])(?:esxi?|hv|hyper-?v|pve|kvm|xen)(?![a-z])/i;
const FOREIGN_HYPERVISOR = /(?<![a-z])(?:esx|vmware|ntnx|nutanix|xcp|(?:ahv|hyper-?v)(?![a-z]))/i;
const NIC_NAME = /^(?:network adapter|(?:eth|en[ops]|nic|vlan|bond|ethernet) ?\d)/i;
const POWER_STATE = /^(?:running|stopped|halted|saved|off|shut ?off|powered ?o(?:n|ff))$/i;

const AS_HEADINGS_SAY: readonly Reading[] = [[]];

export interface Judgment {
  readonly certain: Reading;
  /** The readings that the user must choose from; empty if the table is unambiguous. */
  readonly alternatives: readonly Reading[];
}

/** @param matched the meanings of the columns by their headings and the user's choices */
export function judgeColumns(matched: readonly Column[], sample: readonly Row[]): Judgment {
  const columns = matched.map((column) => evidenceOf(column, sample));
  if (listsNetworks(columns)) return { certain: [], alternatives: [] };
  const questions = [addressReadings(columns), nameReadings(columns)];
  const open = questions.filter((readings) => readings.length > 1);
  const settled = questions.filter((readings) => readings.length === 1).flat(2);
  const combine = (some: readonly Reading[], others: readonly Reading[]) =>
    some.flatMap((one) => others.map((other) => [...one, ...other]));
  return {
    certain: [...settled, ...macReading(columns), ...formerHostReading(columns), ...unrelatedReading(columns)],
    alternatives: open.length === 0 ? [] : open.reduce(combine),
  };
}

function withField(columns: readonly Evidence[], ...fields: string[]): Evidence | undefined {
  return columns.find(({ field = '' }) => fields.includes(field));
}

function unreadOf(columns: readonly Evidence[]): Evidence[] {
  return columns.filter(({ field, isChosen }) => field === undefined && !isChosen);
}

function unreadWithKey(columns: readonly Evidence[], keys: readonly string[]): Evidence | undefined {
  const unread = unreadOf(columns).filter((column) => !isEmpty(column));
  return keys.flatMap((key) => unread.filter(({ heading }) => keyOf(heading) === key))[0];
}

/** The column that tells the machines apart. */
function machineOf(columns: readonly Evidence[]): Evidence | undefined {
  return withField(columns, 'vm_id') ?? unreadWithKey(columns, NAMES) ?? withField(columns, 'hostname');
}

function hypervisorOf(columns: readonly Evidence[]): Evidence | undefined {
  return unreadWithKey(columns, HOSTS);
}

function isOwnAddress({ words }: Evidence): boolean {
  return namesAddresses(words) && (OF_GUEST.test(words) || MAIN.test(words)) && !OF_NO_MACHINE.test(words);
}

/** Whether an empty column is meant for the machines' addresses. The sampled rows may be VMs that are switched off. */
function awaitsAddresses(column: Evidence): boolean {
  return isEmpty(column) && (isOwnAddress(column) || UNQUALIFIED.test(column.words));
}

function isUnrelated({ words }: Evidence): boolean {
  return OF_NO_MACHINE.test(words) || OF_HYPERVISOR.test(words);
}

function hasNetworks(columns: readonly Evidence[]): boolean {
  return withField(columns, 'network', 'network_id', 'cidr', 'subnet', 'prefix') !== undefined;
}

/** Whether a column has an address that the machines of a network share, such as that of their proxy. */
function isSetting(column: Evidence, columns: readonly Evidence[]): boolean {
  // Under a heading such as `LAN IP`, the repetition may be a mistake.
  if (!hasNetworks(columns) || (namesAddresses(column.words) && !/\b(?:server|proxy)\b/.test(column.words)))
    return false;
  return hasAddresses(column) && alwaysRepeats(column, machineOf(columns), withField(columns, 'vrf'));
}

function hasPowerStates(columns: readonly Evidence[]): boolean {
  return columns.some(
    (column) => mostly(column, (value) => POWER_STATE.test(value)) && /stat|power/.test(column.words),
  );
}

function listsNetworks(columns: readonly Evidence[]): boolean {
  if (withField(columns, 'ip', 'vm_id', 'hostname', 'mac') ?? columns.some(isOwnAddress)) return false;
  const isOfNetworks = ({ field = '', words }: Evidence) =>
    /^(?:network|cidr|subnet|prefix)$/.test(field) || /^(?:network|subnet) address$/.test(words);
  const networks = columns.find((column) => isOfNetworks(column) && mostly(column, hasAddress));
  if (!networks) return false;
  // A list of machines repeats its networks, with another address in each row.
  const isOfMachines = (column: Evidence) =>
    namesAddresses(column.words) &&
    !isUnrelated(column) &&
    hasAddresses(column) &&
    repeats(networks, column, withField(columns, 'vrf'));
  return !unreadOf(columns).some(isOfMachines);
}

/** Returns the columns that pass a test, or all columns if none does. */
function preferring(columns: readonly Evidence[], test: (column: Evidence) => boolean): readonly Evidence[] {
  return columns.some(test) ? columns.filter(test) : columns;
}

function hasIpv4(column: Evidence): boolean {
  return mostly(column, (value) => value.includes('.'));
}

function asAddress(column: Evidence): Reading {
  return [[column, 'ip']];
}

function addressReadings(columns: readonly Evidence[]): readonly Reading[] {
  const known = withField(columns, 'ip');
  if (known && (known.isChosen || known.heading === 'ip')) return AS_HEADINGS_SAY;
  const [machine, vrf] = [machineOf(columns), withField(columns, 'vrf')];
  const isShared = (column: Evidence) => repeats(column, machine, vrf);
  const unread = unreadOf(columns).filter((column) => !isUnrelated(column) && !isSetting(column, columns));
  const candidates = unread.filter((column) => hasAddresses(column) && !(known && agree(column, known)));
  const isMain = ({ words }: Evidence) => !ADDITIONAL.test(words);
  const best = [hasIpv4, (column: Evidence) => !isShared(column), isOwnAddress].reduce(preferring, candidates);
  if (known) return contestedReadings(columns, known, best.filter(isMain), isShared);

  // With `IP 1` and `IP 2`, the first is the main address. With `Old IP` and `New IP`, either may be.
  const plausible = preferring(best, ({ words }) => !/\b(?:[2-9]|secondary|ilo|idrac|ipmi|bmc)\b/.test(words));
  const [only, other] = plausible;
  if (other) return plausible.map(asAddress);
  if (!only) {
    const empty = unread.find(awaitsAddresses);
    if (empty) return [asAddress(empty)];
    // `Node IP` or `IP/Subnet` may hold the VM's address after all, and then the VM must not get a new one.
    const mayBeOwn = ({ words }: Evidence) =>
      OF_HYPERVISOR.test(words) || /^(?:ip|ipv4|address|vm ip|guest ip)\b/.test(words);
    const doubtful = unreadOf(columns).find(
      (column) => mayBeOwn(column) && namesAddresses(column.words) && hasAddresses(column) && !isShared(column),
    );
    return doubtful ? [asAddress(doubtful), [[doubtful, IGNORE]]] : AS_HEADINGS_SAY;
  }
  const isClear = isMain(only) && (namesAddresses(only.words) || (!hasNetworks(columns) && !isShared(only)));
  // A duplicate in the VMs' own column must not make another column win.
  const loser = candidates.find((column) => isOwnAddress(column) && !isOwnAddress(only) && hasIpv4(column));
  if (loser) return [loser, only].map(asAddress);
  return isClear ? [asAddress(only)] : [asAddress(only), [[only, IGNORE]]];
}

/** Decides between the column that has a known heading for addresses and other columns with addresses. */
function contestedReadings(
  columns: readonly Evidence[],
  known: Evidence,
  others: readonly Evidence[],
  isShared: (column: Evidence) => boolean,
): readonly Reading[] {
  const [machine, hypervisor] = [machineOf(columns), hypervisorOf(columns)];
  const replaceBy = (rivals: readonly Evidence[]) =>
    rivals.map((rival): Reading => [...asAddress(rival), [known, IGNORE]]);
  if (known.words === 'ip') {
    // In `Host, IP, VM, VM IP`, the headings themselves leave open whose address `IP` is.
    const ofGuests = others.filter((column) => OF_GUEST.test(column.words) && hasIpv4(column));
    return hypervisor?.index === known.index - 1 && ofGuests.length > 0
      ? [...ofGuests, known].map(asAddress)
      : AS_HEADINGS_SAY;
  }
  if (OF_HYPERVISOR.test(known.words)) {
    const unqualified = others.filter(({ words }) => UNQUALIFIED.test(words));
    if (unqualified.length > 0) return replaceBy(unqualified);
    const hasVms = withField(columns, 'vm_id') !== undefined;
    const hasHosts = hasVms && machine !== undefined && hypervisor !== undefined && !agree(hypervisor, machine);
    const rivals = others.filter((column) => isOwnAddress(column) || !isShared(column));
    if (rivals.length === 0) {
      const empty = unreadOf(columns).find(awaitsAddresses);
      if (empty) return replaceBy([empty]);
      return hasHosts ? [asAddress(known), [[known, IGNORE]]] : AS_HEADINGS_SAY;
    }
    if (hasHosts || isShared(known) || rivals.some(isOwnAddress)) return replaceBy(rivals);
    // Unlike `Hostname`, a heading such as `Name` does not say that the rows are the hosts.
    const mayListVms =
      machine !== undefined &&
      NAMES.includes(keyOf(machine.heading)) &&
      rivals.some((rival) => namesAddresses(rival.words) && hasIpv4(rival));
    return hasVms || mayListVms || hasPowerStates(columns) || hypervisor
      ? [...rivals, known].map(asAddress)
      : AS_HEADINGS_SAY;
  }
  const rivals = others.filter(
    (column) => (namesAddresses(column.words) || isShared(known)) && hasIpv4(column) && !isShared(column),
  );
  if (rivals.length === 0) return AS_HEADINGS_SAY;
  if (known.words.includes('ipv6')) return rivals.map(asAddress);
  if (!isEmpty(known) && !known.values.some(hasAddress)) return replaceBy(rivals);
  if (isShared(known) && rivals.some(isOwnAddress)) return replaceBy(rivals);
  const isInDoubt = isShared(known) || rivals.some(({ words }) => OF_GUEST.test(words));
  return isInDoubt ? [...rivals, known].map(asAddress) : AS_HEADINGS_SAY;
}

function nameReadings(columns: readonly Evidence[]): readonly Reading[] {
  const vm = withField(columns, 'vm_id');
  const known = withField(columns, 'hostname') ?? (vm ? undefined : unreadWithKey(columns, ['host']));
  // Several machines may share a name in DNS.
  if (known && (known.isChosen || /^(?:hostname|dns ?name|fqdn)$/.test(known.words))) return AS_HEADINGS_SAY;
  if (vm) {
    const name = keyOf(vm.heading).endsWith('id') ? unreadWithKey(columns, NAMES) : undefined;
    const named: Reading = name && !repeats(name, vm) ? [[name, 'hostname']] : [];
    if (!known) return [named];
    // In the output of Hyper-V's commands, ComputerName is the hypervisor.
    const isHyperV =
      known.heading === 'ComputerName' &&
      columns.some((column) => column.heading === 'VMName' && !agree(known, column));
    return isHyperV || namesHypervisors(known, vm) ? [[...named, [known, IGNORE]]] : AS_HEADINGS_SAY;
  }
  const name = unreadWithKey(columns, [...NAMES, ...VAGUE_NAMES]);
  if (name && mostly(name, (value) => NIC_NAME.test(value))) {
    // PowerCLI lists each NIC with its VM as the parent.
    const parent = known ? undefined : unreadWithKey(columns, ['parent']);
    return parent ? [[[parent, 'vm_id']]] : AS_HEADINGS_SAY;
  }
  if (!known || !name || agree(known, name) || repeats(name, known)) return AS_HEADINGS_SAY;
  const replaced: Reading = [
    [name, 'hostname'],
    [known, IGNORE],
  ];
  const mayBeHypervisor = known.words === 'host' || known.heading === 'ComputerName';
  const listsVms = name.words === 'guest' || (name.words === 'name' && hasPowerStates(columns));
  const hasHypervisors = namesHypervisors(known, name);
  if (repeats(known, name) || (mayBeHypervisor && (hasHypervisors || listsVms || hasAddresses(known))))
    return [replaced];
  // A name with spaces is more likely that of a person, or a description.
  const isInDoubt =
    hasHypervisors || (mayBeHypervisor && name.words === 'name' && !mostly(name, (value) => value.includes(' ')));
  return isInDoubt ? [replaced, [[known, 'hostname']]] : AS_HEADINGS_SAY;
}

function namesHypervisors(column: Evidence, machine: Evidence): boolean {
  const looksSo = (each: Evidence) => mostly(each, (value) => HYPERVISOR_NAME.test(value));
  return !agree(column, machine) && (repeats(column, machine) || (looksSo(column) && !looksSo(machine)));
}

function macReading(columns: readonly Evidence[]): Reading {
  if (withField(columns, 'mac')) return [];
  // Twelve digits without separators may be a serial number.
  const hasMacs = (column: Evidence) =>
    mostly(
      column,
      (value) =>
        macsIn(value).length > 0 && (/[:-]..[:-]/.test(value) || /\b(?:macs?|client|unique)\b/.test(column.words)),
    );
  const [only, other] = unreadOf(columns).filter(
    (column) =>
      !isUnrelated(column) &&
      !ADDITIONAL.test(column.words) &&
      !OF_NEIGHBOR.test(column.words) &&
      hasMacs(column) &&
      !repeats(column, machineOf(columns)),
  );
  return only && !other ? [[only, 'mac']] : [];
}

/**
 * Ignores columns that name VMware, Nutanix, XCP-ng, or Hyper-V hosts. No agent runs there, so a VM assigned to such a host could not
 * start anywhere.
 */
function formerHostReading(columns: readonly Evidence[]): Reading {
  const hosts = unreadOf(columns).filter(({ heading }) => HOSTS.includes(keyOf(heading)));
  if (!withField(columns, 'vm_id') || hosts.some(({ heading }) => heading === 'host')) return [];
  const hasPowerState = columns.some((column) => mostly(column, (value) => /^poweredO(?:n|ff)$/i.test(value)));
  const isForeign = hasPowerState || hosts.some((host) => mostly(host, (value) => FOREIGN_HYPERVISOR.test(value)));
  return isForeign ? hosts.map((host) => [host, IGNORE]) : [];
}

/** Ignores the columns with the addresses of hypervisors, DNS servers, and the like. */
function unrelatedReading(columns: readonly Evidence[]): Reading {
  // `Host` is still read: as the hypervisor of a VM, or as the host name if no other column has one.
  const hypervisor =
    (withField(columns, 'vm_id') ?? !unreadWithKey(columns, NAMES)) ? hypervisorOf(columns) : undefined;
  return unreadOf(columns)
    .filter(
      (column) => column !== hypervisor && (isUnrelated(column) || isSetting(column, columns)) && hasAddresses(column),
    )
    .map((column) => [column, IGNORE]);
}
