import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Config } from '../../config/config.ts';
import { defaultOf } from '../../config/setting-values.ts';
import { clusterBackend } from '../../config/cluster-backend.ts';
import { formatAddress } from '../../base/net/address.ts';
import { type Cidr, contains, firstHost, formatCidr, overlaps } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { decideAddNetwork, decideUpdateNetwork } from '../../core/pool/decide/network.ts';
import { PoolError } from '../../base/errors.ts';
import type { Origin, PoolEvent } from '../../core/pool/events/events.ts';
import type { Network } from '../../core/pool/network/network.ts';
import type { AddressSpace } from '../../core/pool/address-space.ts';
import { DEFAULT_NETWORK_ID } from '../../features/ipam/networks/networks.ts';
import { retryConflicts } from '../../core/engine/commit/attempts.ts';
import type { Gate } from '../../core/engine/commit/gate.ts';
import { StartSettings } from './start-settings.ts';

/** Manages the network that the settings of `serve` define. It is added to an empty store, and never replaced afterwards. */
export class DefaultNetwork {
  readonly #config: Config;
  readonly #pool: AddressSpace;
  /** Warnings for the log about current settings that differ from the stored network. */
  differences: readonly string[] = [];

  constructor(config: Config, pool: AddressSpace) {
    this.#config = config;
    this.#pool = pool;
  }

  /** The network, or undefined if it was never added or has been removed. */
  get network(): Network | undefined {
    return this.#pool.find(DEFAULT_NETWORK_ID);
  }

  /** Checks the settings before anything is created. @throws PoolError `usage` */
  check(origin: Origin): void {
    const { network, memory, data, etcd } = this.#config;
    const isNew = !etcd && (memory || !existsSync(data));
    // Existing data may already contain a special-use network, so it is refused only for a new store.
    if (network !== undefined || etcd || isNew) this.#create(origin, { special: !isNew });
  }

  /**
   * Checks that the settings match the stored data. Running VMs use addresses from the stored network, so a different network is
   * refused, unless it may be the stored network before a resize.
   *
   * @throws PoolError `data_mismatch`
   */
  accept(origin: Origin, isEmpty: boolean): void {
    const { network: setting, gateway, subnetLength } = this.#config;
    const known = this.network;
    if (!known) {
      if (isEmpty || setting) this.#create(origin);
      return;
    }
    const start = new StartSettings(this.#config, known);
    if (setting && !isSameNetwork(setting, known, start)) {
      const cidr = formatCidr(setting);
      const resize = `ippool network resize ${known.id} --cidr ${cidr}`;
      throw this.#mismatch(known, `--network ${cidr}`, overlaps(known.cidr, setting) ? resize : undefined);
    }
    if (gateway && gateway.value !== known.gateway && !start.isUnchanged('gateway')) {
      const ip = formatAddress(gateway.family, gateway.value);
      throw this.#mismatch(known, `--gateway ${ip}`, `ippool network update ${known.id} --gateway ${ip}`);
    }
    if (subnetLength && subnetLength !== known.settings.subnet_length && !start.isUnchanged('subnet-length')) {
      const flag = `--subnet-length ${subnetLength}`;
      const command = `ippool network update ${known.id} ${flag} --gateway none`;
      throw this.#mismatch(known, flag, known.count === 0 ? command : undefined);
    }
  }

  /** @param command the command that changes the stored network to match the flag, if there is one */
  #mismatch(known: Network, flag: string, command: string | undefined): PoolError {
    const { place, setting } = clusterBackend(this.#config) ?? {
      place: resolve(this.#config.data),
      setting: '--data folder',
    };
    const stored = describeNetwork(known);
    const remedy =
      command === undefined
        ? `omit the flag to keep the stored network, or use another ${setting}`
        : `omit the flag to keep the stored network. To change the network, start without the flag and run: ${command}`;
    return new PoolError('data_mismatch', `${place} belongs to ${stored}, which conflicts with ${flag}: ${remedy}`, {
      network: known.cidrText,
      gateway: known.gatewayText,
    });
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
    const { network, exclude, strategy, sticky, cooldown } = this.#config;
    const known = this.network;
    if (!known) return isEmpty || network ? this.#create(origin) : [];
    const start = new StartSettings(this.#config, known);
    this.differences = start.differences();
    const settings = {
      excluded: start.isUnchanged('exclude') ? undefined : exclude,
      strategy: start.isUnchanged('strategy') ? undefined : strategy,
      sticky_seconds: start.isUnchanged('sticky') ? undefined : sticky,
      cooldown_seconds: start.isUnchanged('cooldown') ? undefined : cooldown,
      unique_mac: this.#needsUniqueMacs(known.vrf),
      flags: start.flags,
    };
    return asFlags(() => decideUpdateNetwork(this.#pool, known, settings, origin));
  }

  /** Returns the events that add the network, or none if the settings name no network. */
  #create(origin: Origin, { special = false } = {}): PoolEvent[] {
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
    };
    return asFlags(() => decideAddNetwork(this.#pool, DEFAULT_NETWORK_ID, spec, origin));
  }

  /** dnsmasq serves only networks with unique MACs. @returns true, or undefined to leave the network's setting unchanged */
  #needsUniqueMacs(vrf: string): true | undefined {
    return this.#config.dnsmasq?.vrf === vrf || undefined;
  }
}

/** The CIDR and the gateway of a network, for messages. */
export function describeNetwork({ cidrText, gatewayText = 'none', subnets }: Network): string {
  return `${cidrText} with ${subnets ? `a /${subnets.length} for each VM` : `gateway ${gatewayText}`}`;
}

/** Whether `--network` names the stored network, at its present size or at the size that it had before a resize through the API. */
function isSameNetwork(flag: Cidr, known: Network, start: StartSettings): boolean {
  if (formatCidr(flag) === known.cidrText) return true;
  if (start.isUnchanged('network')) return overlaps(known.cidr, flag);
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
