import { TopK } from '../../../base/collections/top-k.ts';
import { sizeOf } from '../../../base/net/cidr.ts';
import { errorsIn } from '../../checks/errors.ts';
import type { CheckFinding, RuleName } from '../../checks/finding.ts';
import type { RuleSwitches } from '../../checks/switches.ts';
import type { Container } from '../../../core/pool/tree/container.ts';
import { hasMetadata } from '../../../core/pool/network/metadata.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { countsOf, FILL_LEVELS, fullnessOf } from '../../../core/pool/space/counts.ts';
import type { Obstacles } from '../../../core/pool/network/obstacles.ts';
import { TimeSlicer } from '../../../base/timing/time-slicer.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import type { Containers } from '../networks/containers.ts';
import { type CountsAndRoom, statsOf } from '../networks/network-stats.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { Core } from '../../../core/engine/core.ts';
import { OldestMarks } from './oldest-marks.ts';
import { type FindQuotas, fullPercentOf, type NetworkRoom } from '../../../core/pool/decide/choice/room.ts';

/** Selects the networks that match all fields that are set. */
export interface SummaryFilter {
  readonly vrf?: string | undefined;
  readonly tenant?: string | undefined;
  readonly account?: string | undefined;
  /** A label's key, or its key and value, such as `team=web`. */
  readonly label?: string | undefined;
}

/** The networks that share a VRF, tenant, account, or label. */
export interface NetworkGroup {
  /** Undefined for the group of networks that have no tenant or no account. */
  readonly name: string | undefined;
  networks: number;
  allocated: bigint;
}

/** A container, with totals for the networks directly inside it. */
export interface ContainerUse {
  readonly container: Container;
  networks: number;
  /** The total size of those networks, and the number of their addresses that are allocated. */
  used: bigint;
  allocated: bigint;
}

interface FamilyUse {
  readonly family: 4 | 6;
  networks: number;
  total: bigint;
  allocated: bigint;
  available: bigint;
  cooling: bigint;
  reserved: bigint;
  fits: bigint;
}

/** All networks at a glance. */
export interface NetworksSummary {
  /** The room in each network that the filter selects. */
  readonly selected: readonly NetworkRoom[];
  readonly networks: number;
  readonly addresses: readonly FamilyUse[];
  readonly levels: readonly { readonly percent: number; readonly networks: number }[];
  readonly fullest: readonly CountsAndRoom[];
  readonly containers: readonly ContainerUse[];
  readonly expiring: number;
  readonly missing: number;
  /** The age of the oldest mark of a leak, or 0. */
  readonly missingSeconds: number;
  readonly errors: readonly CheckFinding[];
  readonly groups: Readonly<Record<'vrf' | 'tenant' | 'account' | 'label', readonly NetworkGroup[]>>;
}

const MAX_FULL = 10;
const MAX_CONTAINERS = 10;
/** The limit for each rule. */
const MAX_ERRORS = 10;
const MAX_GROUPS = 20;
const MAX_EXPIRING = 1000;

/** Summarizes the site in one pass over the networks, and reads allocations only where something is wrong. */
export class Summaries {
  readonly #core: Core;
  readonly #containers: Pick<Containers, 'tree'>;
  readonly #switches: RuleSwitches | undefined;
  readonly #marks = new OldestMarks();

  constructor(core: Core, containers: Pick<Containers, 'tree'>, switches: RuleSwitches | undefined) {
    this.#switches = switches;
    this.#core = core;
    this.#containers = containers;
  }

  async of(scope: Scope, filter: SummaryFilter): Promise<NetworksSummary> {
    const { obstacles, tenants, now } = this.#core;
    const count = new Count(now() + DAY_MS, obstacles);
    const groups = { vrf: new Groups(), tenant: new Groups(), account: new Groups(), label: new Groups() };
    const errors: CheckFinding[] = [];
    const selected: Network[] = [];
    const marked: Network[] = [];

    for await (const entries of this.#containers.tree(scope, {})) {
      for (const { block, parent } of entries) {
        if (block.kind === 'container') continue;
        const { vrf, settings, allocated } = block;
        const tenant = tenants.nameOf(block);
        groups.vrf.add(vrf, allocated);
        groups.tenant.add(tenant, allocated);
        groups.account.add(settings.meta?.account, allocated);
        const labels = settings.meta?.labels;
        if (labels) for (const label of Object.entries(labels)) groups.label.add(label.join('='), allocated);

        if (!isSelected(block, tenant, filter)) continue;
        selected.push(block);
        count.add(block, parent);
        if (allocated > 0n) this.#addErrors(errors, block, tenant);
        if (block.amount.missing > 0n) marked.push(block);
      }
    }

    const slicer = new TimeSlicer(scope.isAbandoned);
    let missingSince = Infinity;
    for (const network of marked) missingSince = Math.min(missingSince, await slicer.run(this.#marks.of(network)));

    const rooms = await this.#core.rooms.ofAll(scope, selected);
    const quotasOf = this.#core.quotas.remaining(scope);
    await slicer.each(rooms, (room) => count.addRoom(room, quotasOf));

    const { vrf, tenant, account, label } = groups;
    return {
      ...count.result(),
      selected: rooms,
      missingSeconds: Math.max(0, Math.floor((now() - missingSince) / 1000)),
      errors,
      groups: { vrf: vrf.largest(), tenant: tenant.largest(), account: account.largest(), label: label.largest() },
    };
  }

  #addErrors(errors: CheckFinding[], network: Network, tenant: string | undefined): void {
    const isWanted = (rule: RuleName) =>
      (this.#switches?.isOn(rule, tenant) ?? true) && errors.filter((each) => each.rule === rule).length < MAX_ERRORS;
    for (const finding of errorsIn(network, isWanted)) if (isWanted(finding.rule)) errors.push(finding);
  }
}

/** Whether a filter selects a network. @param tenant the network's tenant */
export function isSelected({ vrf, settings }: Network, tenant: string | undefined, filter: SummaryFilter): boolean {
  if (filter.vrf !== undefined && filter.vrf !== vrf) return false;
  if (filter.tenant !== undefined && filter.tenant !== tenant) return false;
  const { account, label } = filter;
  return (account ?? label) === undefined || hasMetadata(settings.meta, { account, label });
}

class Groups {
  readonly #byName = new Map<string | undefined, NetworkGroup>();

  add(name: string | undefined, allocated: bigint): void {
    const group = this.#byName.getOrInsertComputed(name, () => ({ name, networks: 0, allocated: 0n }));
    group.networks++;
    group.allocated += allocated;
  }

  largest(): NetworkGroup[] {
    return largest(this.#byName.values(), ({ allocated }) => allocated, MAX_GROUPS);
  }
}

/** Counts the selected networks. */
class Count {
  readonly #until: number;
  readonly #obstacles: Obstacles;
  readonly #families = new Map<4 | 6, FamilyUse>();
  readonly #containers = new Map<Container, ContainerUse>();
  readonly #levels = FILL_LEVELS.map((percent) => ({ percent, networks: 0 }));
  readonly #fullest = new TopK<number, NetworkRoom>(MAX_FULL, (a, b) => b - a);
  /** What the networks so far have left of each tenant's quota, by family and tenant. */
  readonly #quotasLeft = new Map<string, bigint>();
  #expiring = 0;
  #missing = 0n;

  /** @param until leases that expire after this time are not counted as expiring; milliseconds since 1970 */
  constructor(until: number, obstacles: Obstacles) {
    this.#obstacles = obstacles;
    this.#until = until;
  }

  add(network: Network, parent: Container | undefined): void {
    const { family } = network.cidr;
    const counts = countsOf(network, this.#obstacles.occupiedIn(network));
    const { total, allocated, available, cooling, reserved } = counts;

    const all = this.#families.getOrInsertComputed(family, () => ({ family, networks: 0, ...NOTHING }));
    all.networks++;
    all.total += total;
    all.allocated += allocated;
    all.available += available;
    all.cooling += cooling;
    if (reserved > 0n) all.reserved += reserved;

    const use = fullnessOf(counts);
    for (const level of this.#levels) if (use * 100 >= level.percent) level.networks++;
    if (parent) this.#addTo(parent, sizeOf(network.cidr), allocated * (network.subnets?.size ?? 1n));

    if (allocated === 0n) return;
    if (this.#expiring < MAX_EXPIRING) {
      this.#expiring += network.leases.countUntil(this.#until, MAX_EXPIRING - this.#expiring);
    }
    this.#missing += network.amount.missing;
  }

  addRoom(room: NetworkRoom, quotasOf: FindQuotas): void {
    const { family } = room.network.cidr;
    this.#fullest.add(fullPercentOf(room), room);

    let { fits } = room;
    const shared = quotasOf(room.network, undefined).find(({ kind }) => kind === 'tenant');
    if (shared) {
      const key = `${family} ${shared.name}`;
      const left = this.#quotasLeft.get(key) ?? shared.left;
      if (left < fits) fits = left;
      this.#quotasLeft.set(key, left - fits);
    }

    const all = this.#families.get(family);
    if (all) all.fits += fits;
  }

  #addTo(container: Container, total: bigint, allocated: bigint): void {
    const use = this.#containers.getOrInsertComputed(container, () => ({
      container,
      networks: 0,
      used: 0n,
      allocated: 0n,
    }));
    use.networks++;
    use.used += total;
    use.allocated += allocated;
  }

  result(): Omit<NetworksSummary, 'selected' | 'groups' | 'missingSeconds' | 'errors'> {
    const addresses = [...this.#families.values()].sort((a, b) => a.family - b.family);
    return {
      networks: addresses.reduce((sum, { networks }) => sum + networks, 0),
      addresses,
      levels: this.#levels,
      fullest: this.#fullest.sorted().map((room) => ({ ...statsOf(room.network, this.#obstacles), room })),
      containers: largest(this.#containers.values(), ({ allocated }) => allocated, MAX_CONTAINERS),
      expiring: this.#expiring,
      missing: Number(this.#missing),
    };
  }
}

const NOTHING = { total: 0n, allocated: 0n, available: 0n, cooling: 0n, reserved: 0n, fits: 0n } as const;

function largest<T>(all: Iterable<T>, sizeIn: (one: T) => bigint, most: number): T[] {
  const first = new TopK<bigint, T>(most, (a, b) => Number(b > a) - Number(b < a));
  for (const one of all) first.add(sizeIn(one), one);
  return first.sorted();
}
