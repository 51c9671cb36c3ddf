import { hasAddress } from '../formats/spelling.ts';
import {
  AS_HEADINGS_SAY,
  type ColumnEvidence,
  hasAddresses,
  mostly,
  namesAddresses,
  repeats,
  unreadOf,
  unreadUnder,
  type Verdict,
  withField,
} from './column-evidence.ts';
import { HYPERVISOR_HEADINGS, NAME_HEADINGS, OF_NO_MACHINE, PLAIN_ADDRESS } from './vocabulary.ts';

/** What the rows of a table are: networks, VMs on hypervisors, or machines of any kind. */
export type TableKind = 'networks' | 'vms' | 'machines';

const POWER_STATE = /^(?:running|halted|paused|saved|shut ?off|powered ?on)$/i;

export function tableKindOf(columns: readonly ColumnEvidence[]): TableKind {
  if (listsNetworks(columns)) return 'networks';
  if (withField(columns, 'vm_id') ?? columns.some(({ words }) => /^(?:vm|guest)(?:$| vm| ip| addr)/.test(words))) {
    return 'vms';
  }
  const hasPowerStates = columns.some(
    (column) => /stat|power/.test(column.words) && mostly(column, (value) => POWER_STATE.test(value)),
  );
  const hasHypervisors = unreadUnder(columns, HYPERVISOR_HEADINGS).length > 0;
  return unreadUnder(columns, NAME_HEADINGS).length > 0 && (hasPowerStates || hasHypervisors) ? 'vms' : 'machines';
}

/**
 * In a list of networks, the CIDRs under `Network` are the networks to add. Only if they repeat, or stand beside the names of devices, do they say where each row
 * gets an address.
 */
export function judgeNetworkColumn(columns: readonly ColumnEvidence[]): Verdict {
  const network = withField(columns, 'network');
  const isListed =
    network?.isChosen === false &&
    !repeatsValue(network) &&
    !withField(columns, 'cidr', 'subnet', 'prefix') &&
    !columns.some(({ words }) => /^(?:host|device|server|machine|instance|guest)$/.test(words));
  return isListed ? { readings: [[[network, 'cidr']]] } : AS_HEADINGS_SAY;
}

function repeatsValue({ values }: ColumnEvidence): boolean {
  const filled = values.filter(Boolean);
  return new Set(filled).size < filled.length;
}

function listsNetworks(columns: readonly ColumnEvidence[]): boolean {
  if (withField(columns, 'ip', 'vm_id', 'hostname', 'mac')) return false;
  const isOfNetworks = ({ field = '', words }: ColumnEvidence) =>
    /^(?:network|cidr|subnet|prefix)$/.test(field) || /^(?:network|subnet) address$/.test(words);
  const networks = columns.find((column) => isOfNetworks(column) && mostly(column, hasAddress));
  if (!networks) return false;
  const hasSettings = columns.some(({ field, words }) => field === 'gateway' || /^vlan\b/.test(words));
  // A list of machines repeats its networks, with a different address in each row. A short list may repeat no network, and is then
  // recognized by its headings.
  return !unreadOf(columns).some(
    (column) =>
      namesAddresses(column.words) &&
      !OF_NO_MACHINE.test(column.words) &&
      hasAddresses(column) &&
      (repeats(networks, column, withField(columns, 'vrf')) ||
        (PLAIN_ADDRESS.test(column.words) && (!hasSettings || /^(?:vm|guest) /.test(column.words)))),
  );
}
