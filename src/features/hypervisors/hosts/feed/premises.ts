import { isForDhcp } from '../../../../core/pool/network/network-settings.ts';
import type { Network } from '../../../../core/pool/network/network.ts';
import type { HostEvent } from '../../host-state/events.ts';
import type { Host } from '../../host-state/table.ts';
import type { Scope } from '../../../../core/engine/scope/scope.ts';
import { hostDisputesIn } from '../../holds/disputed-addresses.ts';
import { keepsDhcp } from '../../holds/idle-addresses.ts';
import type { LocalVms } from '../local-vm.ts';
import type { HostOptions } from '../options.ts';

/**
 * Remembers the conditions under which a feed was opened, such as the host's networks and disputes. They affect all of the host's VMs, so
 * when they change, the feed is ended, and the agent must report and reconnect.
 */
export class Premises {
  readonly #options: HostOptions;
  readonly #scope: Scope;
  readonly #local: LocalVms;
  readonly #networks: readonly string[];
  readonly #wait: string;
  readonly #disputes: string;

  constructor(options: HostOptions, scope: Scope, host: Host, local: LocalVms) {
    this.#options = options;
    this.#scope = scope;
    this.#local = local;
    this.#networks = host.report.networks;
    this.#wait = this.#currentWait();
    this.#disputes = this.#currentDisputes(new Map());
  }

  /** Whether a served network has been deleted, split, merged, or moved. */
  get hasLostNetwork(): boolean {
    return this.#local.served.all.some((network) => this.#options.visibility.find(this.#scope, network.id) !== network);
  }

  /** Whether a wait for agents has begun or ended, for this host or in one of its networks. */
  get hasWaitChanged(): boolean {
    return this.#currentWait() !== this.#wait;
  }

  /** Whether the host's port filter guards a network. */
  filters(network: string): boolean {
    return this.#local.hasFilter && this.#networks.includes(network);
  }

  /** Whether the port filter guards a network that also has another DHCP server, and so must know which addresses are idle. */
  filtersBesideRouter(id: string): boolean {
    return this.filters(id) && keepsDhcp(this.#options.hosts, this.#local.name, { id });
  }

  /** @param described the disputes of each network as text, which all feeds share for one event */
  areInvalidatedByHost(event: HostEvent, described: Map<Network, string>): boolean {
    if (this.hasWaitChanged) return true;
    if (this.#currentDisputes(described) !== this.#disputes) return true;
    if (event.name !== this.#local.name) return false;
    return event.type !== 'host_reported' || String(event.networks) !== String(this.#networks);
  }

  /** Whether changes of these networks outdate the feed. An unserved network counts too, if one of the host's bindings may now match it. */
  areInvalidatedByNetworks(ids: readonly string[]): boolean {
    return ids.some((id) => {
      const network = this.#options.visibility.find(this.#scope, id);
      return this.#networks.includes(id) || (network !== undefined && isForDhcp(network));
    });
  }

  #currentWait(): string {
    const { hosts, hostWait } = this.#options;
    if (hosts.mustRegister(this.#local.name)) return 'this_host';
    return this.#local.served.all.flatMap((network) => (hostWait.awaitsAgentIn(network) ? network.id : [])).join();
  }

  #currentDisputes(described: Map<Network, string>): string {
    const { hosts } = this.#options;
    if (!hosts.hasDisputes) return '';
    const describe = (network: Network) => {
      const text =
        described.get(network) ??
        hostDisputesIn(hosts, network)
          .map(({ host, vm_id, ip }) => `${host} ${vm_id} ${ip},`)
          .join('');
      described.set(network, text);
      return text;
    };
    return this.#local.served.all.map(describe).join('');
  }
}
