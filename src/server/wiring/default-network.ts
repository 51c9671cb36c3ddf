import { existsSync } from 'node:fs';
import { type Config, DEFAULT_NETWORK, MAX_TRIAL_ADDRESSES } from '../../config/config.ts';
import { defaultOf } from '../../config/setting-values.ts';
import { clusterBackend } from '../../config/cluster-backend.ts';
import { formatAddress } from '../../base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, overlaps } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { decideAddNetwork, decideUpdateNetwork, type NetworkSpec } from '../../core/pool/decide/network.ts';
import { PoolError } from '../../base/errors.ts';
import type { Origin, PoolEvent } from '../../core/pool/events/events.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../../core/pool/network/network.ts';
import { AddressSpace } from '../../core/pool/address-space.ts';
import { retryConflicts } from '../../core/engine/commit/attempts.ts';
import type { Gate } from '../../core/engine/commit/gate.ts';
import type { TenantTable } from '../../core/access/tenant-table.ts';
import type { HostTable } from '../../features/hypervisors/host-state/table.ts';
import { changeFor, FlagAdvice, refusalOfChange } from './flag-conflicts.ts';
import { StartSettings } from './start-settings.ts';

/** The state outside the pool on which the default network depends. */
interface Surroundings {
  readonly hosts: Pick<HostTable, 'isGuarded'>;
  readonly tenants: Pick<TenantTable, 'ownerOf'>;
}

/** What a stored network may have, although the settings cannot create it: special-use addresses, and a gateway outside it. */
interface Leniency {
  readonly special?: boolean;
  readonly isOnLink?: boolean | undefined;
}

/**
 * Manages the network that the settings of `serve` define. It is added to an empty store. Afterwards, the settings replace it only while it
 * is still the README's example.
 */
export class DefaultNetwork {
  readonly #config: Config;
  readonly #pool: AddressSpace;
  readonly #hosts: Surroundings['hosts'];
  readonly #tenants: Surroundings['tenants'];
  readonly #advice: FlagAdvice;
  /** Warnings for the log about current settings that differ from the stored network. */
  differences: readonly string[] = [];

  constructor(config: Config, pool: AddressSpace, { hosts, tenants }: Surroundings) {
    this.#config = config;
    this.#pool = pool;
    this.#hosts = hosts;
    this.#tenants = tenants;
    this.#advice = new FlagAdvice(config, pool);
  }

  /** The network that has `default` as its ID, or else as its name. In a tenant's VRF, that name is only the tenant's own default. */
  get network(): Network | undefined {
    // oxlint-disable-next-line ippool/no-unfiltered-lookup -- there is no caller: these are the operator's settings
    const named = this.#pool.labelled(DEFAULT_NETWORK_ID);
    return this.#pool.find(DEFAULT_NETWORK_ID) ?? named.find((each) => this.#isShared(each));
  }

  #isShared({ vrf }: Network): boolean {
    return this.#tenants.ownerOf(vrf) === undefined;
  }

  /** Whether the settings apply to a network. One that the user has only named `default` is left alone, unless `--network` names it too. */
  #configures(known: Network): boolean {
    const { network } = this.#config;
    if (known.id === DEFAULT_NETWORK_ID) return true;
    return network !== undefined && isSameNetwork(network, known, new StartSettings(this.#config, known));
  }

  /** Checks the settings before anything is created. @throws PoolError `usage` */
  check(origin: Origin): void {
    const { network, memory, data, etcd } = this.#config;
    const isNew = !etcd && (memory || !existsSync(data));
    // Existing data may already contain a special-use network or a gateway outside it, so these are refused only for a new store.
    if (network !== undefined || etcd || isNew) this.#validate(origin, { special: !isNew, isOnLink: !isNew });
  }

  /**
   * Checks that the settings match the stored data. Running VMs use addresses from the stored network, so a different network is
   * refused, unless it may be the stored network before a resize, or replaces the example.
   *
   * @throws PoolError `data_mismatch`
   */
  accept(origin: Origin, isEmpty: boolean): void {
    const known = this.network;
    if (!known) {
      if (isEmpty || this.#config.network) this.#create(origin);
      return;
    }

    const flag = this.#conflictingFlag(known);
    if (flag === undefined || this.#replacementOf(known, origin)) return;

    // Flags that contradict each other are a mistake of their own.
    const isOnLink = known.settings.meta?.gateway_on_link;
    if (this.#config.network) this.#validate(origin, { special: true, isOnLink });
    const change = changeFor(this.#config, known);
    throw this.#advice.mismatchError({ known, flag, change, hasAgent: this.#hosts.isGuarded(known.id) }, origin);
  }

  /** Returns the first flag that conflicts with the stored network, with its value. */
  #conflictingFlag(known: Network): string | undefined {
    if (!this.#configures(known)) return undefined;
    const { network, gateway, subnetLength } = this.#config;
    const start = new StartSettings(this.#config, known);

    if (network && !isSameNetwork(network, known, start) && !mayHaveGrownFrom(network, known, start)) {
      return `--network ${formatCidr(network)}`;
    }
    if (gateway && gateway.value !== known.gateway && !start.isUnchanged('gateway')) {
      return `--gateway ${formatAddress(gateway.family, gateway.value)}`;
    }
    if (subnetLength && subnetLength !== known.settings.subnet_length && !start.isUnchanged('subnet-length')) {
      return `--subnet-length ${subnetLength}`;
    }
    return undefined;
  }

  /** Returns the change with which conflicting settings replace a single server's example, or undefined if they cannot. */
  #replacementOf(known: Network, origin: Origin): NetworkSpec | undefined {
    const { network: cidr = known.cidr, gateway = 'first', exclude, subnetLength } = this.#config;
    if (subnetLength || clusterBackend(this.#config) || !this.isExample(known)) return undefined;

    const change: NetworkSpec = { cidr, gateway, excluded: exclude };
    return refusalOfChange(this.#pool, known, change, origin) ? undefined : change;
  }

  /**
   * Whether a network is still the README's example, with default settings and few remembered addresses. No other empty
   * network gives way, because a real site looks empty too if its hooks release on stop and all its VMs are off.
   */
  isExample(known: Network): boolean {
    const { id, vrf, cidr, cidrText, gateway, settings } = known;
    if (id !== DEFAULT_NETWORK_ID || vrf !== DEFAULT_VRF) return false;
    if (cidrText !== formatCidr(DEFAULT_NETWORK) || gateway !== firstHost(cidr)) return false;
    if (known.count > 0 || known.reservations.size > 0 || this.#hosts.isGuarded(id)) return false;
    if ((known.released?.sticky.size ?? 0) > MAX_TRIAL_ADDRESSES) return false;

    const ofFlags = ['flags', 'excluded', 'strategy', 'sticky_seconds', 'cooldown_seconds'];
    const hasOtherSettings = Object.keys(settings).some((name) => !ofFlags.includes(name));
    return !hasOtherSettings && new StartSettings(this.#config, known).hasDefaults;
  }

  /**
   * Commits the changes that make the network match the settings. If another node of the cluster commits first, this node retries and
   * checks its settings against the network that the other node stored.
   *
   * @param isEmpty whether the store has never had a network; it may already have tokens
   * @throws PoolError `data_mismatch`, or any error of a commit
   */
  bringUp(gate: Gate, origin: () => Origin, isEmpty: () => boolean): Promise<void> {
    return retryConflicts(async () => {
      // Only a cluster checks the settings here. A single server has already checked them, before the journal changed the data folder.
      if (clusterBackend(this.#config)) this.accept(origin(), isEmpty());
      const events = this.settle(origin(), isEmpty());
      if (events.length > 0) await gate.commit(events);
    });
  }

  /**
   * Returns the events that make the network match the settings, or an empty list if it already matches.
   *
   * @param isEmpty whether the store has never had a network. A removed network is added again only if a setting names it
   */
  settle(origin: Origin, isEmpty: boolean): PoolEvent[] {
    const { network, strategy, sticky, cooldown } = this.#config;
    const known = this.network;
    if (!known) {
      if (network) this.differences = this.#warningsOfReturn(network);
      return isEmpty || network ? this.#create(origin) : [];
    }

    const start = new StartSettings(this.#config, known);
    if (!this.#configures(known)) {
      this.differences = start.withoutEffect(`the network ${known.id} (${known.cidrText}) has the name default`);
      return [];
    }

    const replacement = this.#conflictingFlag(known) === undefined ? undefined : this.#replacementOf(known, origin);
    this.differences = replacement ? start.replacements() : start.differences();
    const settings = {
      excludedChanges: replacement ? undefined : start.exclusionChanges,
      strategy: start.isUnchanged('strategy') ? undefined : strategy,
      sticky_seconds: start.isUnchanged('sticky') ? undefined : sticky,
      cooldown_seconds: start.isUnchanged('cooldown') ? undefined : cooldown,
      unique_mac: this.#needsUniqueMacs(known.vrf),
      flags: replacement ? start.flagsOfReplacement : start.flags,
      ...replacement,
    };
    return asFlags(() => decideUpdateNetwork(this.#pool, known, settings, origin));
  }

  /** Warns if `--network` adds the deleted network again while VMs use others, because requests that name no network then succeed there. */
  #warningsOfReturn(cidr: Cidr): string[] {
    const used = [...this.#pool.networks].find((each) => each.count > 0 && this.#isShared(each));
    if (!used) return [];
    const effect = `adds the network default, although VMs use ${used.cidrText}`;
    const remedy = `Hooks must name that network (IPPOOL_VM_NETWORK=${used.id}), or its VMs get a second address`;
    return [`--network ${formatCidr(cidr)} ${effect}. ${remedy}`];
  }

  /** Checks that the settings describe a valid network, whatever is stored. @throws PoolError `usage` */
  #validate(origin: Origin, leniency: Leniency): void {
    this.#decideAdd(new AddressSpace(), origin, leniency);
  }

  /** Returns the events that add the network, or none if the settings name no network. */
  #create(origin: Origin): PoolEvent[] {
    try {
      return this.#decideAdd(this.#pool, origin);
    } catch (error) {
      if (!(error instanceof PoolError) || error.code !== 'network_overlap') throw error;
      const other = this.#pool.find(String(error.details.network));
      throw other ? this.#advice.overlapError(error, other) : error;
    }
  }

  #decideAdd(pool: AddressSpace, origin: Origin, { special = false, isOnLink }: Leniency = {}): PoolEvent[] {
    const {
      network: cidr = this.#config.initialNetwork,
      gateway,
      exclude = [],
      strategy = defaultOf('strategy'),
    } = this.#config;
    const { sticky = defaultOf('sticky'), cooldown, subnetLength } = this.#config;
    if (!cidr) return [];

    const spec = {
      cidr,
      special,
      gateway: gateway ?? (subnetLength ? undefined : { family: cidr.family, value: firstHost(cidr) }),
      subnet_length: subnetLength,
      excluded: exclude,
      strategy,
      sticky_seconds: sticky,
      cooldown_seconds: cooldown,
      unique_mac: this.#needsUniqueMacs(DEFAULT_VRF),
      flags: new StartSettings({ ...this.#config, network: cidr }).flags,
      meta: isOnLink && gateway && !contains(cidr, gateway) ? { gateway_on_link: true } : undefined,
    };
    return asFlags(() => decideAddNetwork(pool, DEFAULT_NETWORK_ID, spec, origin));
  }

  /** dnsmasq serves only networks with unique MACs. @returns true, or undefined to leave the network's setting unchanged */
  #needsUniqueMacs(vrf: string): true | undefined {
    return this.#config.dnsmasq?.vrf === vrf || undefined;
  }
}

/** Whether `--network` names the stored network, at its present size or at the size that it had before a resize through the API. */
function isSameNetwork(flag: Cidr, known: Network, start: StartSettings): boolean {
  return formatCidr(flag) === known.cidrText || (start.isUnchanged('network') && overlaps(known.cidr, flag));
}

/** Whether `--network` may be an earlier size of the stored network, although the data does not record that. */
function mayHaveGrownFrom(flag: Cidr, known: Network, start: StartSettings): boolean {
  return !start.knowsLastNetwork && contains(known.cidr, flag);
}

/** The flag that sets each field of a network. */
const FLAGS: ReadonlyMap<unknown, string> = new Map([
  ['cidr', '--network'],
  ['gateway', '--gateway'],
  ['subnet_length', '--subnet-length'],
  ['excluded', '--exclude'],
]);

/** Runs `decide`, and rewrites an error about a field of the network so that it names the command-line flag instead. */
function asFlags(decide: () => PoolEvent[]): PoolEvent[] {
  try {
    return decide();
  } catch (error) {
    if (!(error instanceof PoolError)) throw error;
    const flag = FLAGS.get(error.details.field);
    if (flag === undefined) throw error;
    const code = error.code === 'invalid_request' ? 'usage' : error.code;
    throw new PoolError(code, `${flag}: ${error.message}`, { ...error.details, field: flag }, error);
  }
}
