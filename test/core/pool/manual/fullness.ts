// Compares the problem `networks_full` of `ippool status` with the model; see "Is anything wrong?" in docs/reference/health-checks.md.
import type { Summary } from '../../../../src/client/client.ts';
import { networkAttention } from '../../../../src/client/network-attention.ts';
import { copyOf, type Model, type Network, Refusal } from './state.ts';
import { BINDINGS } from './steps.ts';
import { addressFor, reservationAt } from './tables.ts';

/**
 * Returns the difference, unless exactly those networks are called full that refuse a new VM and are not meant to.
 *
 * @param refusing the names of the networks that have refused a VM since the node's start. No run lasts a day, so none has lapsed.
 */
export function misjudgedFullness(model: Model, summary: Summary, refusing: ReadonlySet<string>): string | undefined {
  const isWatched = (network: Network) => refusing.has(network.name) || !isMeantToBeFull(network);
  const expected = model.networks.filter((each) => isExhausted(model, each) && isWatched(each));
  const found = networkAttention(summary).filter(({ kind }) => kind === 'networks_full');
  const count = found.reduce((sum, each) => sum + each.count, 0);
  const isNamed = ({ name }: Network) => found.some(({ problem }) => problem.startsWith(`Network ${name} `));
  if (count === expected.length && expected.every(isNamed)) return undefined;
  return `full in the model: ${expected.map(({ name }) => name).join()}\nin status: ${JSON.stringify(found)}`;
}

export function isExhausted(model: Model, network: Network): boolean {
  try {
    const trial = { ...model, anyOf: ([first]: readonly string[]) => first };
    addressFor(trial, copyOf([network])[0]!, { network: network.name, vm_id: 'new', nic: '' });
    return false;
  } catch (error) {
    if (error instanceof Refusal && error.message === 'pool_exhausted') return true;
    throw error;
  }
}

/** No network of the model is the default, and all are active. */
function isMeantToBeFull(network: Network): boolean {
  const { name, ips, excluded, outsideRanges, servers } = network;
  if (BINDINGS.some(({ networks }) => networks.includes(name))) return false;
  const usable = ips.filter((ip) => ![...excluded, ...outsideRanges, ...servers].includes(ip));
  return usable.length < 8 || usable.every((ip) => reservationAt(network, ip));
}
