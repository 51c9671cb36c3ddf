import { capitalize } from '../../base/capitalize.ts';

/** Words that are spelled differently in a label than in an API key. */
const WORDS: ReadonlyMap<string, string> = new Map([
  ...[
    'id',
    'ip',
    'vm',
    'mac',
    'nic',
    'vrf',
    'dns',
    'mtu',
    'ntp',
    'dhcp',
    'uefi',
    'ttl',
    'url',
    'cidr',
    'vlan',
    'api',
    'aws',
    'ca',
    'gcp',
    'ipam',
    'uuid',
    'ptr',
  ].flatMap((word) => [[word, word.toUpperCase()] as const, [`${word}s`, `${word.toUpperCase()}s`] as const]),
  ['hostname', 'host name'],
  ['cooldown', 'cool-down'],
  ['netbox', 'NetBox'],
  ['max', 'maximum'],
]);

/** Converts an API key to a label: `dns_servers` becomes "DNS servers", and `cooldown_seconds` becomes "Cool-down seconds". */
export function fieldLabelOf(key: string): string {
  return capitalize(fieldWordsOf(key));
}

/** Like {@link fieldLabelOf}, but without capitalizing the first letter, for the middle of a sentence. */
export function fieldWordsOf(key: string): string {
  return key
    .split(/[_ ]/)
    .map((word) => WORDS.get(word) ?? word)
    .join(' ');
}
