// Reads the NICs of a declaration from the flags of `vm set`.
import type { VmAmendment, VmRequest } from '../../client/client.ts';
import { defined, flagError, type Input, missingInputError } from '../parse/input.ts';
import { splitRemovals } from './lists.ts';

type NicRequest = VmRequest['nics'][number];

const NIC_KEYS = ['network', 'mac', 'ip', 'pool', 'vrf', 'primary'] as const;

/** Returns all NICs for --only and for `none`, and otherwise the changes of single NICs. */
export function nicsOf(input: Input): Pick<VmRequest, 'nics'> | Pick<VmAmendment, 'nic_changes'> {
  const networks = input.list('network');
  const parts = input.list('nic');
  const details = defined({ mac: input.text('mac'), ips: input.list('ip'), pool: input.text('pool') });
  if (networks && parts) throw flagError('nic', 'cannot be combined with --network');
  if (!networks && !parts) {
    if (input.list('ip')) throw flagError('ip', 'needs --network, or --replace to change the address of a VM');
    throw missingInputError('the NICs of the VM', 'vm set web1 --network lan');
  }
  const hasDetails = Object.keys(details).length > 0;
  if (parts && hasDetails) throw flagError('nic', 'cannot be combined with --mac, --ip, or --pool');
  if ((networks ?? parts)?.join() === 'none' && !hasDetails) return { nics: [] };

  const flag = networks ? 'network' : 'nic';
  const listed = networks ? [{ name: 'eth0', networks, ...details }] : parseNics(parts ?? []);
  const { remove } = splitRemovals(
    input,
    flag,
    listed.map(({ name }) => name),
  );
  const nics = listed.filter(({ name }) => !name.endsWith('-'));
  const set = nics.map(({ name, ...nic }) => {
    const { add, remove: remove_networks } = splitRemovals(input, flag, nic.networks);
    return { ...(parts && { name }), ...nic, networks: add, ...(remove_networks.length > 0 && { remove_networks }) };
  });

  const bare = nics.find((nic) => nic.networks.length === 0 && (input.on('only') || Object.keys(nic).length === 2));
  if (bare) throw flagError('nic', `needs a network for ${bare.name}, such as ${bare.name},network=lan`);
  return input.on('only') ? { nics } : { nic_changes: { set, remove } };
}

/** @param parts the values of all --nic flags, split at commas. A part without `=` is a name, and begins the next NIC. */
function parseNics(parts: readonly string[]): NicRequest[] {
  const nics: NicRequest[] = [];
  for (const part of parts) {
    const [, key, value = ''] = /^([^=]*)=(.*)$/.exec(part) ?? [];
    const nic = nics.at(-1);
    if (key === undefined) {
      nics.push({ name: part, networks: [] });
    } else if (!nic) {
      throw flagError('nic', 'must begin with the name of the NIC, such as eth0,network=lan');
    } else if (nic.name.endsWith('-')) {
      throw flagError('nic', `cannot both remove ${nic.name.slice(0, -1)} and set its ${key}`);
    } else if (value === '') {
      throw flagError('nic', `has no value for ${key}`);
    } else if (key === 'network') {
      nic.networks.push(value);
    } else if (key === 'ip') {
      nic.ips = [...(nic.ips ?? []), value];
    } else if (key === 'primary' && /^(?:yes|no|true|false)$/.test(value)) {
      nic.primary = value === 'yes' || value === 'true';
    } else if (key === 'primary') {
      nic.primary_networks = [...(nic.primary_networks ?? []), value];
    } else if (key !== 'mac' && key !== 'pool' && key !== 'vrf') {
      throw flagError('nic', `has the unknown key ${key}: use ${NIC_KEYS.join(', ')}`);
    } else if (key in nic) {
      throw flagError('nic', `has ${key} twice for ${nic.name}`);
    } else {
      nic[key] = value;
    }
  }
  return nics;
}
