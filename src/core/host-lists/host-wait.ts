/*
 * New or restored data lacks addresses that guests still use, and only their hosts know which. So with `serve --wait-for`, the allocator
 * chooses no unused address until each named host has been heard: it has sent all that it knows, in a complete offer or a complete list.
 */
import { type ErrorCode, PoolError } from '../../base/errors.ts';
import { type Scope, seesHosts } from '../engine/scope/scope.ts';
import { staleAdvice } from './advice.ts';
import type { ListFact } from './facts.ts';
import type { ReceivedList } from './list.ts';

/** Remembers across restarts whether the hosts have been heard. */
export interface WaitRecord {
  /** Never fails. If nothing could be stored, the next start waits again. */
  save(): Promise<void>;
  erase(): Promise<void>;
}

/** A wait, under the names of the API. */
interface WaitReport {
  readonly hosts: string[];
  readonly problem: string;
  readonly remedy: string;
}

const REMEDY =
  'Let each awaited host run vm-hook.sh offer with the user and the variables of its starts, or send its complete list, with addresses and without filters. If a host stays awaited, read its log, and check that its token exists. If a host is gone for good, restart ippool without its name in --wait-for';
const LIMITED_TOKEN =
  "its token is limited to some networks, and cannot speak for a whole host. Use the host's own token (--own), or one without limits";

/** The refusals of a repair that keep new VMs from the address too. */
const UNAVAILABLE: ReadonlySet<ErrorCode> = new Set([
  'address_taken',
  'address_reserved',
  'invalid_address',
  'network_draining',
]);

export class HostWait {
  readonly named: readonly string[];
  readonly #record: WaitRecord | undefined;
  /** The hosts that have not been heard, each with the reason why its last attempt did not count. */
  readonly #awaited = new Map<string, string | undefined>();
  /** The last host that has reported under a name that is not awaited, which may be a misspelling. */
  #unnamed: string | undefined;

  /** The wait begins at once, so that no request can slip in before the record has been read. */
  constructor(hosts: readonly string[] = [], record?: WaitRecord) {
    this.named = hosts;
    this.#record = record;
    for (const host of hosts) this.#awaited.set(host, undefined);
  }

  get isOn(): boolean {
    return this.#awaited.size > 0;
  }

  /** Returns undefined if no host is awaited. It names VMs and addresses, so it is only for a caller who may see the whole site. */
  get report(): WaitReport | undefined {
    if (!this.isOn) return undefined;

    const hosts = [...this.#awaited.keys()];
    const sentences = [problemOf(hosts)];
    // One missing network stops all hosts, so one obstacle at a time is enough.
    const [host, obstacle] = [...this.#awaited].find(([, reason]) => reason !== undefined) ?? [];
    if (obstacle !== undefined) sentences.push(`${host} has reported, but ${obstacle}`);
    if (this.#unnamed !== undefined) sentences.push(`${this.#unnamed} has reported, but is not in --wait-for`);
    return { hosts, problem: sentences.join('. '), remedy: REMEDY };
  }

  /** Ends the wait, because the record shows that the hosts were heard before this start. */
  skip(): void {
    this.#awaited.clear();
  }

  /** Waits for all hosts again, because the data has turned out to be outdated. */
  async restart(): Promise<void> {
    for (const host of this.named) this.#awaited.set(host, undefined);
    await this.#record?.erase();
  }

  /**
   * @param scope not needed in a transaction, which conceals the names of hosts by itself
   * @throws PoolError `agents_pending` while a host is awaited
   */
  refuseChoice(scope?: Scope): void {
    if (!this.isOn) return;
    if (scope && !seesHosts(scope)) {
      throw new PoolError('agents_pending', `${problemOf(['its hosts'])}. Try again later`);
    }

    const hosts = [...this.#awaited.keys()];
    throw new PoolError('agents_pending', `${problemOf(hosts)}. ${REMEDY}`, { hosts });
  }

  /** Takes a list or an offer that has all addresses of its host, after its repairs. Returns why it does not count, if that matters. */
  async hear({ source: { host }, scope, entries }: ReceivedList): Promise<string | undefined> {
    if (!this.isOn) return undefined;

    // A tenant can send any host's name, and knows nothing of the other tenants' guests there. The answer reveals no awaited name.
    if (!seesHosts(scope)) {
      if (this.#awaited.has(host)) this.#awaited.set(host, this.#awaited.get(host) ?? LIMITED_TOKEN);
      return `This report does not count for --wait-for, because ${LIMITED_TOKEN}`;
    }

    if (!this.named.includes(host)) {
      this.#unnamed = host;
      const others = [...this.#awaited.keys()].join(', ');
      return `ippool waits for ${others}, and does not know the name ${host}: add it to --wait-for, or correct the name on this host`;
    }
    if (!this.#awaited.has(host)) return undefined;

    const unprotected = entries.find(({ fact }) => mustComeBackFirst(fact));
    if (unprotected) {
      const obstacle = obstacleOf(unprotected.fact);
      this.#awaited.set(host, obstacle);
      return `ippool still waits for ${host}, because ${obstacle}`;
    }

    this.#awaited.delete(host);
    if (this.#awaited.size === 0) await this.#record?.save();
    return undefined;
  }
}

function problemOf(hosts: readonly string[]): string {
  return `The data is new or restored, or --wait-for is new, so ippool gives out no new address until it has heard from ${hosts.join(', ')}`;
}

function obstacleOf({ source, vm_id, ip, problem }: ListFact): string {
  const token =
    problem?.code === 'network_not_found' ? '. If the network exists, give the host a token that sees it' : '';
  return `${ip} of ${vm_id} is not back. ${problem?.reason ?? ''}${token}. ${staleAdvice(source, vm_id, ip)}`;
}

/** Whether a new VM could get the address of an entry whose repair has failed, now or once a lost network has been added again. */
function mustComeBackFirst({ problem, withheldFor }: ListFact): boolean {
  return problem !== undefined && withheldFor === undefined && !UNAVAILABLE.has(problem.code);
}
