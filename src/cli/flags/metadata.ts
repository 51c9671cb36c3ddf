import { capitalize } from '../../base/capitalize.ts';
import { METADATA_FIELDS, type MetadataField, type MetadataName } from '../../api/metadata/metadata-fields.ts';
import { formatMetadata, parseEntryChanges, parseMetadata } from '../../api/metadata/metadata-text.ts';
import { changeEntries, type EntryChanges } from '../../base/collections/list-change.ts';
import type { NetworkAllocation } from '../../client/client.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input, flagError } from '../parse/input.ts';
import { listUpdateIn } from './lists.ts';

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

/** The order of these lists matters, so a flag replaces them. */
const ORDERED: readonly MetadataField['kind'][] = ['addresses', 'domains'];

/** The fields whose flags set single entries, each with the field of a request that does so, and an example of a removal. */
const KEYED: Readonly<Record<string, readonly [field: string, removal: string]>> = {
  labels: ['label_changes', 'team-'],
  routes: ['route_changes', '10.0.0.0/8-'],
  fixed_macs: ['fixed_mac_changes', 'IP-'],
};

const LABEL_FLAG: Flag = {
  name: 'label',
  kind: 'list',
  help: 'Set a label (team=web) or remove it (team-), and keep the others',
};

export const METADATA_FLAGS: readonly Flag[] = FIELDS.flatMap(([name, { kind, help, choices }]): Flag[] => [
  {
    name: flagOf(name),
    ...(kind === 'flag' ? { kind: 'switch' } : { kind: 'text', allowsEmpty: true }),
    help: ORDERED.includes(kind) ? `${help}; replaces the list` : help,
    ...(choices && { choices: [...choices, 'none'] }),
  },
  ...(kind === 'labels' ? [LABEL_FLAG] : []),
]);

/** As {@link METADATA_FLAGS}, for a command that may find existing entries. */
export const METADATA_CHANGE_FLAGS: readonly Flag[] = METADATA_FLAGS.map((flag) => {
  const [, removal] = KEYED[flag.name.replaceAll('-', '_')] ?? [];
  return removal === undefined ? flag : { ...flag, help: `${flag.help}; the others stay, and ${removal} removes one` };
});

/** The metadata flags that also apply to an allocation. */
export const ALLOCATION_METADATA_FLAGS: readonly Flag[] = METADATA_CHANGE_FLAGS.filter(({ name }) =>
  ['role', 'purpose', 'environment', 'labels', 'label'].includes(name),
);

export const TAGS_FLAG: Flag = {
  name: 'tags',
  short: 't',
  kind: 'list',
  allowsEmpty: true,
  help: 'Add tags, separated by commas; TAG- removes one, and none all',
};

/** Reads {@link TAGS_FLAG}. */
export function tagsIn(input: Input) {
  const { whole, changes } = listUpdateIn(input, 'tags');
  return defined({ tags: whole, tag_changes: changes });
}

/** The flags for the additional DNS names of a VM or an allocation. */
export const NAME_FLAGS: readonly Flag[] = [
  {
    name: 'aliases',
    kind: 'list',
    allowsEmpty: true,
    help: "Add DNS names in the network's DNS domain; NAME- removes one, and none all",
  },
  { name: 'ptr', kind: 'text', allowsEmpty: true, help: "Name for the PTR record in the site's DNS, or none" },
];

/** Reads the values of {@link NAME_FLAGS}. */
export function readNameFlags(input: Input) {
  const { whole, changes } = listUpdateIn(input, 'aliases');
  return defined({ aliases: whole, alias_changes: changes, ptr: input.clearable('ptr') });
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

/** Reads the values of the {@link METADATA_FLAGS} that the user has set for something new. @throws PoolError `usage` */
export function metadataIn(input: Input): MetadataValues {
  const values = Object.fromEntries(FIELDS.flatMap(([name, field]) => wholeValueIn(input, name, field)));
  const changes = entryChangesIn(input, 'label', 'labels');
  if (!changes) return values;
  return { ...values, labels: Object.fromEntries(changeEntries(Object.entries(values.labels ?? {}), changes)) };
}

/** Reads the {@link METADATA_CHANGE_FLAGS}. @throws PoolError `usage` */
export function metadataChangesIn(input: Input): MetadataValues {
  const entries = FIELDS.flatMap(([name, field]) => {
    const [changing] = KEYED[name] ?? [];
    if (changing === undefined || input.on('only') || !input.clearable(flagOf(name))) {
      return wholeValueIn(input, name, field);
    }
    return [[changing, entryChangesIn(input, flagOf(name), name)] as const];
  });
  const values = Object.fromEntries(entries);
  const changes = entryChangesIn(input, 'label', 'labels');
  return changes ? { ...values, label_changes: { ...(values.label_changes as object), ...changes } } : values;
}

function wholeValueIn(input: Input, name: string, field: MetadataField): (readonly [string, unknown])[] {
  const text = field.kind === 'flag' ? input.switch(flagOf(name)) : input.clearable(flagOf(name));
  if (text === undefined) return [];
  const value = typeof text === 'string' ? parseMetadata(field, text) : text;
  const rule = PAIR_RULES[field.kind] ?? field.rule;
  if (value === undefined) throw flagError(flagOf(name), `must be ${rule}, not ${String(text)}`);
  return [[name, value]];
}

/** @param name one of {@link KEYED} */
function entryChangesIn(input: Input, flag: string, name: string): EntryChanges | undefined {
  if (input.flags[flag] === undefined) return undefined;
  const text = [input.flags[flag]].flat().join(',');
  const changes = parseEntryChanges(text);
  // The last value of a label wins, but two MACs or next hops for one address are a mistake.
  if (changes && (name === 'labels' || Object.keys(changes).length === text.match(/[^,]+/g)?.length)) return changes;
  const { kind } = METADATA_FIELDS[name as MetadataName];
  throw flagError(flag, `must be ${PAIR_RULES[kind]}, or ${KEYED[name]?.[1]} to remove one, not ${text}`);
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
  return capitalize(name.replaceAll('_', ' '));
}
