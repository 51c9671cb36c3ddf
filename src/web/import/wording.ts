import { labelKeyOf } from '../../importer/columns/label-columns.ts';
import { IGNORE } from '../../importer/formats/columns.ts';
import { NETWORK_FORM_SETTINGS } from '../settings/network-settings.ts';
import { fieldLabelOf } from '../../api/wording/field-labels.ts';

// The importer's messages use the API's field names and the CLI's flags. This file translates them to the page's labels and controls.

const TITLES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(NETWORK_FORM_SETTINGS.map(({ name, label }) => [name, label])),
  ip: 'Address',
  second_ip: 'Second address',
  second_mac: 'MAC of the second address',
  end_ip: 'Last address',
  count: 'Number of addresses',
  prefix: 'Delegated prefix',
  network_id: 'Network ID',
  name: 'Network name',
  vm_id: 'VM',
  nic: 'NIC',
  hostname: 'Host name',
  mac: 'MAC',
  host: 'Hypervisor',
  expires_at: 'Expiry',
  ttl: 'Lease in seconds',
  id: 'ID',
  cooldown_policy: 'Cool-down policy',
  [IGNORE]: 'Ignore',
};

export function fieldTitleOf(field: string): string {
  const key = labelKeyOf(field);
  if (key !== undefined) return `Label "${key}"`;
  const title = Object.hasOwn(TITLES, field) ? TITLES[field] : undefined;
  return title ?? fieldLabelOf(field);
}

const REMEDIES: readonly (readonly [RegExp, (...found: string[]) => string])[] = [
  [/name the column with --map 'HEADING=ip'.*=cidr'/, () => 'set the column of addresses to "Address", or to "CIDR"'],
  [/add --map 'HEADING=cidr'/, () => 'set its column to "CIDR"'],
  [/add --map 'HEADING=gateway'/, () => `set that column to "${fieldTitleOf('gateway')}"`],
  [
    /add --map '(.+?)=(\w+)' or --map '.+?=ignore'/g,
    (_, column, field) => `set "${column}" to "${fieldTitleOf(field)}" or "Ignore"`,
  ],
  [/add --map '(.+)=(\w+)'/, (_, column, field) => `set "${column}" to "${fieldTitleOf(field)}"`],
  [/add --map name=vm_id/, () => 'turn on "Host names are VM names"'],
  [/add --date-order dmy, mdy, or ymd/, () => 'choose the "Order of dates" in the options'],
  [/add --utc-offset/, () => 'enter a "Time zone offset" in the options'],
  [/add --rename-vrf '(.*)=NAME'/, (_, vrf) => `enter ${vrf}=NAME as "New VRF names" in the options`],
  [/ippool import --skip-unnamed leaves it out/, () => 'the option "Leave out unnamed addresses" skips it'],
  [/ippool import --set-aside records it/, () => 'the option "Record addresses in reservations" imports it'],
  [/run ippool import FILE --no-strict/, () => 'turn on "Skip what is invalid" in the options'],
  [/add --reserve addresses/, () => 'set "Reserve other used addresses" in the options to "Only single addresses"'],
  [/add --reserve all/, () => 'set it to "All"'],
  [/^--utc-offset/, () => '"Time zone offset"'],
  [/^--add-network/, () => 'Each of the "Networks to add"'],
  [/^--rename-vrf/, () => '"New VRF names"'],
  [
    /set it with ippool network update (\S+)(?: --vrf \S+)? --(?:gateway|vlan) \S+$/,
    (_, cidr) => `set it with "Edit" on the page of the network ${cidr}`,
  ],
  [
    /run ippool reservation add \S+ --network (\S+).*$/,
    (_, cidr) => `use "Reserve a range" on the page of the network ${cidr}`,
  ],
  [/run ippool reservation add \S+/, () => 'use "Reserve a range" on the page of the network'],
  [/run ippool network add \S+$/, () => 'add it on the page "Networks"'],
  [/Run the same command again/, () => 'Import the file again'],
];

/** Rewrites an importer message so that it names the page's controls instead of CLI flags. */
export function reworded(message: string): string {
  return REMEDIES.reduce((text, [flag, control]) => text.replace(flag, control), message);
}
