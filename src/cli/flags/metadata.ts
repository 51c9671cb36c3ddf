import { METADATA_FIELDS, type MetadataField } from '../../api/metadata/metadata-fields.ts';
import { formatMetadata, parseLabelChanges, parseMetadata } from '../../api/metadata/metadata-text.ts';
import type { NetworkAllocation } from '../../client/client.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input, flagError } from '../parse/input.ts';

// Reads the metadata of networks and allocations from flags, and formats it for display.

/** Metadata values by their field name in the API. */
export type MetadataValues = Readonly<Record<string, unknown>>;

const FIELDS: readonly (readonly [string, MetadataField])[] = Object.entries(METADATA_FIELDS);

/** The rules of the fields that a flag spells as pairs, whereas the API's rules show JSON. */
const PAIR_RULES: Readonly<Partial<Record<MetadataField['kind'], string>>> = {
  labels: 'a list of KEY=VALUE such as team=web,env=prod',
  routes: 'a list of CIDR=GATEWAY such as 10.0.0.0/8=10.1.0.1',
  macs: 'a list of IP=MAC that has each address once',
};

const LISTS: readonly MetadataField['kind'][] = ['labels', 'addresses', 'domains', 'routes', 'macs'];

const LABEL_FLAG: Flag = {
  name: 'label',
  kind: 'list',
  help: 'Set a label (team=web) or remove it (team-), and keep the others',
};

export const METADATA_FLAGS: readonly Flag[] = FIELDS.flatMap(([name, { kind, help, choices }]): Flag[] => [
  {
    name: flagOf(name),
    ...(kind === 'flag' ? { kind: 'switch' } : { kind: 'text', allowsEmpty: true }),
    help: LISTS.includes(kind) ? `${help}; replaces the list` : help,
    ...(choices && { choices: [...choices, 'none'] }),
  },
  ...(kind === 'labels' ? [LABEL_FLAG] : []),
]);

/** The metadata flags that also apply to an allocation. */
export const ALLOCATION_METADATA_FLAGS: readonly Flag[] = METADATA_FLAGS.filter(({ name }) =>
  ['role', 'purpose', 'environment', 'labels', 'label'].includes(name),
);

/** The flags for the additional DNS names of a VM or an allocation. */
export const NAME_FLAGS: readonly Flag[] = [
  {
    name: 'aliases',
    kind: 'list',
    allowsEmpty: true,
    help: "Further DNS names in the network's DNS domain; replaces the list, and none clears it",
  },
  { name: 'ptr', kind: 'text', allowsEmpty: true, help: "Name for the PTR record in the site's DNS, or none" },
];

/** Reads the values of {@link NAME_FLAGS}. */
export function readNameFlags(input: Input) {
  return defined({ aliases: input.clearableList('aliases'), ptr: input.clearable('ptr') });
}

export function nameFacts({
  aliases,
  ptr,
}: Pick<NetworkAllocation, 'aliases' | 'ptr'>): [string, string | undefined][] {
  return [
    ['Aliases', aliases?.join(', ')],
    ['PTR', ptr],
  ];
}

/** Reads the values of the {@link METADATA_FLAGS} that the user has set. @throws PoolError `usage` */
export function metadataIn(input: Input): MetadataValues {
  const set = FIELDS.flatMap(([name, field]) => {
    const text = field.kind === 'flag' ? input.switch(flagOf(name)) : input.clearable(flagOf(name));
    if (text === undefined) return [];
    const value = typeof text === 'string' ? parseMetadata(field, text) : text;
    const rule = PAIR_RULES[field.kind] ?? field.rule;
    if (value === undefined) throw flagError(flagOf(name), `must be ${rule}, not ${String(text)}`);
    return [[name, value] as const];
  });
  return { ...Object.fromEntries(set), ...labelChangesIn(input) };
}

/** Reads `--label`. Returns nothing without that flag. @throws PoolError `usage` */
function labelChangesIn(input: Input): MetadataValues {
  if (input.flags.label === undefined) return {};
  if (input.flags.labels !== undefined) {
    throw flagError('label', 'cannot be combined with --labels, which replaces all labels');
  }
  const text = [input.flags.label].flat().join(',');
  const label_changes = parseLabelChanges(text);
  if (!label_changes) {
    throw flagError('label', `must be a key and a value such as team=web, or team- to remove it, not ${text}`);
  }
  return { label_changes };
}

/** Returns a title and a formatted value for each metadata field. `Output.value` leaves out the fields that are not set. */
export function metadataFacts(network: object): [string, string][] {
  const values = network as MetadataValues;
  return FIELDS.map(([name, { kind }]) => [
    NAMES[name] ?? capital(name),
    values[name] === true ? 'yes' : formatMetadata(kind, values[name], ', '),
  ]);
}

const NAMES: Readonly<Record<string, string>> = {
  vlan: 'VLAN',
  mtu: 'MTU',
  dns_servers: 'DNS servers',
  fixed_macs: 'Fixed MACs',
  ntp_servers: 'NTP servers',
  dhcp_lease_seconds: 'DHCP lease (s)',
  boot_file_uefi: 'UEFI boot file',
};

function flagOf(name: string): string {
  return name.replaceAll('_', '-');
}

function capital(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1).replaceAll('_', ' ');
}
