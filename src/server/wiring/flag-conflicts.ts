// Explains what to do if the flags of `serve` conflict with the stored networks. Each command is printed so that it works as it stands.
import { resolve } from 'node:path';
import { PoolError } from '../../base/errors.ts';
import { formatAddress } from '../../base/net/address.ts';
import { contains, formatCidr, overlaps } from '../../base/net/cidr.ts';
import { DEFAULT_VRF } from '../../base/net/vrf.ts';
import { plural } from '../../base/plural.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { clusterBackend } from '../../config/cluster-backend.ts';
import { type Config, MAX_TRIAL_ADDRESSES } from '../../config/config.ts';
import { renamingCaveatOf } from '../../core/engine/wording/network-errors.ts';
import { command } from '../../core/engine/wording/remedy.ts';
import type { AddressSpace } from '../../core/pool/address-space.ts';
import { decideUpdateNetwork, type Gateway, type NetworkSpec } from '../../core/pool/decide/network.ts';
import type { Origin } from '../../core/pool/events/events.ts';
import { addressSpaceOf, networkAdded } from '../../core/pool/snapshot/snapshot.ts';
import { DEFAULT_NETWORK_ID, type Network } from '../../core/pool/network/network.ts';

export interface FlagConflict {
  readonly known: Network;
  /** The first flag that conflicts, with its value. */
  readonly flag: string;
  /** The change that makes the network match all flags. */
  readonly change: Pick<NetworkSpec, 'cidr' | 'gateway' | 'subnet_length'>;
  /** Whether an agent serves the network, or has guests from that time. */
  readonly hasAgent: boolean;
}

export class FlagAdvice {
  readonly #config: Config;
  readonly #pool: AddressSpace;

  constructor(config: Config, pool: AddressSpace) {
    this.#config = config;
    this.#pool = pool;
  }

  mismatchError(conflict: FlagConflict, origin: Origin): PoolError {
    const { known, flag } = conflict;
    const place = clusterBackend(this.#config)?.place ?? resolve(this.#config.data);
    const problem = `${place} belongs to ${describeNetwork(known)}, which conflicts with ${flag}`;
    const text = `${problem}. To keep the stored network, omit ${this.#flags}. ${this.#wayFor(conflict, origin)}`;
    return new PoolError('data_mismatch', text, { network: known.cidrText, gateway: known.gatewayText });
  }

  /** Adds the remedy to the refusal of a `--network` that overlaps a stored network, while no network is `default`. */
  overlapError(error: PoolError, other: Network): PoolError {
    const remedy = `To make that network the default${renamingCaveatOf(other)}, ${this.#run(renamingOf(other))}`;
    return new PoolError(error.code, `${error.message}. ${remedy}`, error.details, error);
  }

  #wayFor(conflict: FlagConflict, origin: Origin): string {
    const { known, change, hasAgent } = conflict;
    const { cidr } = change;
    const isElsewhere = cidr !== undefined && !overlaps(known.cidr, cidr);
    const refusal = refusalOfChange(this.#pool, known, change, origin);
    if (!refusal && !(hasAgent && isElsewhere)) return `To change the network, ${this.#run(changeCommandOf(conflict))}`;

    const other = cidr && this.#pool.overlapping(cidr, DEFAULT_VRF, known);
    if (other) return this.#wayTo(other, conflict);

    const container = cidr && this.#pool.tree.within(cidr, known.vrf);
    if (container) {
      const problem = `That --network includes the container ${container.cidrText}, and a network cannot contain a container`;
      return `${problem}: choose another. To delete the container instead, ${this.#run(command('network delete', container.id))}`;
    }

    if (refusal?.details.special_use !== undefined) {
      return 'VMs cannot use the addresses of that --network: choose another';
    }
    if (!cidr && refusal?.details.outside_gateway !== undefined) {
      return 'A gateway of another network needs its --network too';
    }

    const release = refusal?.code === 'network_in_use' ? this.#wayByRelease(conflict, origin) : undefined;
    if (release !== undefined) return release;

    const use = cidr && cidr.family !== known.cidr.family ? `is an IPv${known.cidr.family} network` : useOf(known);
    if (cidr && isElsewhere) {
      const addition = command('network add', formatCidr(cidr), ...shapeFlagsOf(this.#config));
      const beside = `add ${formatCidr(cidr)} beside it, which new VMs then name in IPPOOL_VM_NETWORK or "network"`;
      return `It ${use}, so it cannot move. To ${beside}, ${this.#run(addition)}`;
    }

    const setting = clusterBackend(this.#config)?.setting ?? '--data folder';
    return `It ${use}, so it cannot change in this way. For a new pool, use another ${setting}`;
  }

  /** Returns the way if `--network` overlaps another stored network. */
  #wayTo(other: Network, conflict: FlagConflict): string {
    const { known } = conflict;
    if (known.count > 0 || !hasOnlyAllocations(conflict)) {
      return `New VMs can then use the stored network ${other.cidrText} with IPPOOL_VM_NETWORK=${other.id}. To move existing VMs, see ippool renumber start --help`;
    }
    const commands = this.#run(command('network delete', known.id), renamingOf(other));
    return `To make the stored network ${other.cidrText} the default instead${renamingCaveatOf(other)}, ${commands}`;
  }

  /** Returns the way for a trial with a few allocations, if nothing else prevents the change. */
  #wayByRelease(conflict: FlagConflict, origin: Origin): string | undefined {
    const { known, change } = conflict;
    if (!hasOnlyAllocations(conflict) || known.count === 0 || known.count > MAX_TRIAL_ADDRESSES) return undefined;
    // An address that cools down after its release prevents another subnet length.
    if (change.subnet_length !== undefined && known.settings.cooldown_seconds) return undefined;
    const emptied = addressSpaceOf([networkAdded(known)]);
    if (refusalOfChange(emptied, emptied.network(known.id), change, origin)) return undefined;

    const allocations = [...known.allocations()];
    const uses = allocations.map(({ offset, last, vm_id }) => {
      const end = last === offset ? '' : `-${known.ipAt(last)}`;
      return `${known.ipAt(offset)}${end}${vm_id && ` of ${vm_id}`}`;
    });
    const release = command('release', ...allocations.map(({ offset }) => known.ipAt(offset)), '--network', known.id);
    const commands = this.#run(release, changeCommandOf(conflict));
    return `To change the network once no guest uses ${uses.join(', ')}, ${commands}`;
  }

  /** The flags that the user has set, because `--gateway` alone would be refused next. */
  get #flags(): string {
    const { network, gateway, subnetLength } = this.#config;
    const flags = [network && '--network', gateway && '--gateway', subnetLength && '--subnet-length'];
    return flags.filter(Boolean).join(' and ');
  }

  /** Words the advice to run some commands. They open the data folder, because this server does not run. A cluster has no such folder. */
  #run(...commands: string[]): string {
    const { program = 'ippool', data } = this.#config;
    const isCluster = clusterBackend(this.#config) !== undefined;
    const folder = isCluster ? '' : ` --db ${shellWord(resolve(data))}`;
    const lines = commands.map((line) => line.replace('ippool', () => program) + folder);
    return `${isCluster ? `start without ${this.#flags}, and ` : ''}run: ${lines.join(' && ')}`;
  }
}

/** The CIDR and the gateway of a network, for messages. */
export function describeNetwork({ cidrText, gatewayText = 'none', subnets }: Network): string {
  return `${cidrText} with ${subnets ? `a /${subnets.length} for each VM` : `gateway ${gatewayText}`}`;
}

/** Returns the change that gives a network the shape of the flags. */
export function changeFor({ network: cidr, gateway, subnetLength }: Config, known: Network): FlagConflict['change'] {
  if (subnetLength) return { cidr, gateway: null, subnet_length: subnetLength };
  if (gateway) return { cidr, gateway, subnet_length: known.subnets && null };
  const { family } = known.cidr;
  const losesGateway = cidr && known.gateway !== undefined && !contains(cidr, { family, value: known.gateway });
  return { cidr, gateway: losesGateway && !known.settings.meta?.gateway_on_link ? 'first' : undefined };
}

/** Returns the error that a change would get, or undefined if it would succeed. */
export function refusalOfChange(
  pool: AddressSpace,
  known: Network,
  change: NetworkSpec,
  origin: Origin,
): PoolError | undefined {
  try {
    decideUpdateNetwork(pool, known, change, origin);
    return undefined;
  } catch (error) {
    if (error instanceof PoolError) return error;
    throw error;
  }
}

function useOf({ count }: Network): string {
  return count > 0 ? `has ${plural(count, 'allocation')}` : 'is in use, or has other settings';
}

function hasOnlyAllocations({ known, hasAgent }: FlagConflict): boolean {
  return !hasAgent && known.reservations.size === 0;
}

function changeCommandOf({ known, change }: FlagConflict): string {
  const { gateway, subnet_length: length } = change;
  const cidr = change.cidr && formatCidr(change.cidr);
  const isResized = cidr !== undefined && cidr !== known.cidrText;
  return command(
    isResized && length === undefined ? 'network resize' : 'network update',
    known.id,
    ...(isResized ? ['--cidr', cidr] : []),
    ...(length === undefined ? [] : ['--subnet-length', String(length ?? 'none')]),
    ...(gateway === undefined ? [] : ['--gateway', gatewayWordOf(gateway)]),
  );
}

function shapeFlagsOf({ gateway, subnetLength }: Config): string[] {
  return subnetLength ? ['--subnet-length', String(subnetLength)] : ['--gateway', gatewayWordOf(gateway ?? 'first')];
}

function gatewayWordOf(gateway: Gateway | null): string {
  if (gateway === null) return 'none';
  return typeof gateway === 'string' ? gateway : formatAddress(gateway.family, gateway.value);
}

function renamingOf({ id }: Network): string {
  return command('network update', id, '--name', DEFAULT_NETWORK_ID);
}
