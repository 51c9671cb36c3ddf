// The texts of the wait after a loss.
import { inflect } from '../../base/plural.ts';
import { shellWord } from '../../base/shell-quote.ts';
import type { GuestProgram } from '../roster/events.ts';

/** What a wait, or a network, is waiting for. */
export interface WaitReasons {
  readonly hosts: readonly string[];
  /** The programs other than the hook that have yet to report, by host. */
  readonly programs: ReadonlyMap<string, readonly GuestProgram[]>;
  /** The CIDRs of the networks that wait for `resume`. */
  readonly networks: readonly string[];
  /** False if only `--wait-for` holds up new VMs. */
  readonly isAfterLoss: boolean;
}

const MAX_NAMED = 3;
const PROGRAM_NAMES: Readonly<Record<GuestProgram, string>> = { hook: 'the hook', 'vm-run': 'vm-run.sh', cni: 'CNI' };

export const ANONYMOUS_WAIT =
  'ippool may have lost data, and gives out no new address until its hosts have reported. Try again later, or ask an operator';

export function waitProblemOf({ hosts, programs, networks, isAfterLoss }: WaitReasons): string {
  const sentences = [isAfterLoss ? 'ippool has lost data, or was restored' : 'The data is new, or --wait-for is new'];
  if (hosts.length > 0) {
    const names = hosts.map((host) => {
      const own = programs.get(host)?.map((program) => PROGRAM_NAMES[program]);
      return own ? `${host} (${own.join(' and ')})` : host;
    });
    sentences.push(`It gives out no new address until it has heard from ${firstFew(names)}`);
  }
  if (networks.length > 0) {
    const have = inflect(networks.length, 'has', 'have');
    sentences.push(`${firstFew(networks)} ${have} addresses that no host reports, so others like them may be missing`);
  }
  return sentences.join('. ');
}

export function waitRemedyOf({ hosts, networks }: WaitReasons): string {
  const [only] = hosts.length === 1 ? hosts : [];
  const sentences = [];
  if (hosts.length > 0) {
    const where = only ?? 'each of these hosts';
    sentences.push(
      `On ${where}, start a VM, or run vm-hook.sh offer with the user and the variables of its starts`,
      `If a host is gone, or does not use the hook, record its guests' addresses, and run ippool resume ${only === undefined ? 'HOST' : shellWord(only)}`,
    );
  }
  sentences.push(
    networks.length > 0
      ? 'Record the missing addresses with ippool allocate --ip, and then run ippool resume'
      : 'If you have emptied the pool on purpose, run ippool resume',
  );
  return sentences.join('. ');
}

function firstFew(names: readonly string[]): string {
  const more = names.length > MAX_NAMED ? ` and ${names.length - MAX_NAMED} more` : '';
  return `${names.slice(0, MAX_NAMED).join(', ')}${more}`;
}
