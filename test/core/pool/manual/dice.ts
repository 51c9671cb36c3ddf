import { Random } from '../../../faults/random.ts';
import type { Request } from './calls.ts';
import { macOf, NICS, VMS } from './networks.ts';
import {
  AGENT,
  type Allocation,
  allocationsIn,
  allocationsOf,
  isSameOwner,
  type Model,
  networkOf,
  type Owner,
} from './state.ts';

export const HOSTS: readonly string[] = ['hv1', 'hv2'];

/** Random parts of requests. They favor the addresses and VMs that have a history, because the rules meet there. */
export class Dice extends Random {
  readonly #model: Model;
  /** Most requests go to one network, so that it wraps around often. */
  readonly #favorite = this.pick(['four', 'four', 'four', 'six', 'micro']);
  readonly #vms = VMS.slice(0, this.pick([2, 4, 6]));

  constructor(seed: number, model: Model) {
    super(seed);
    this.#model = model;
  }

  /** Returns the value once in `times`. */
  oneIn<T>(times: number, value: T): T | undefined {
    return this.below(times) === 0 ? value : undefined;
  }

  among<T>(items: readonly T[]): T | undefined {
    return items[this.below(items.length)];
  }

  vm(): string {
    return this.pick(this.#vms);
  }

  network(): string {
    return this.oneIn(5, this.pick(this.#model.networks).name) ?? this.#favorite;
  }

  networks(): string[] {
    return this.oneIn(5, ['four', 'six']) ?? [this.network()];
  }

  ip(name: string): string {
    const { ips, sticky, cooling, reservations } = networkOf(this.#model, name);
    return this.pick([
      ...ips,
      ...[...sticky, ...cooling].map(({ ip }) => ip),
      ...reservations.flatMap((each) => each.ips),
    ]);
  }

  allocation(matches: (allocation: Allocation) => unknown = () => true): Allocation | undefined {
    return this.among(allocationsIn(this.#model).filter(matches));
  }

  pool(network: string): string | undefined {
    return this.oneIn(3, networkOf(this.#model, network).pools[1]?.name);
  }

  /** A host without an agent. The model has no migrations, so a VM never leaves the agent's host. */
  host(vm: string): string | undefined {
    return allocationsOf(this.#model, vm).some(({ host }) => host === AGENT) ? undefined : this.pick(HOSTS);
  }

  /** The NIC's own MAC, unless that would be a duplicate or a change: the model has no conflicts of MACs. */
  mac(owner: Owner): string | undefined {
    const mac = macOf(owner.vm_id!, owner.nic);
    if (!owner.nic && allocationsOf(this.#model, owner.vm_id!).some(({ position }) => position !== undefined)) {
      return undefined;
    }
    return allocationsIn(this.#model).some((each) => each.mac && (each.mac === mac) !== isSameOwner(each, owner))
      ? undefined
      : mac;
  }

  /** Whether one NIC of a request may get the fixed MAC that another one names. */
  mayShareMac(nics: readonly { mac?: string }[]): boolean {
    const fixed = this.#model.networks.flatMap(({ fixedMacs }) => Object.values(fixedMacs));
    return nics.some(({ mac }) => !mac) && nics.some(({ mac }) => fixed.includes(mac!));
  }

  /** Whether a declaration may find several MACs for one NIC of a VM, or one MAC for several. */
  hasMixedMacs(vm: string): boolean {
    const all = allocationsOf(this.#model, vm).filter(({ mac }) => mac);
    return all.some((a) => all.some((b) => (a.nic === b.nic ? a.mac !== b.mac : a.mac === b.mac || !a.nic)));
  }

  request(vm_id = this.vm(), network = this.network()): Request {
    const owner = { vm_id, nic: this.pick(NICS) };
    const ip = this.oneIn(4, this.ip(network));
    return { network, ...owner, ip, pool: ip ? undefined : this.pool(network), mac: this.oneIn(3, this.mac(owner)) };
  }

  /** One to three requests of different VMs, which demand different addresses. */
  requests(): Request[] {
    const all = Array.from(new Set([this.vm(), this.vm(), this.vm()]), (vm) => this.request(vm));
    if (this.mayShareMac(all)) return all.slice(0, 1);
    return all.filter((each) => !each.ip || all.find(({ ip }) => ip === each.ip) === each);
  }
}
