import type { Random } from '../../random.ts';
import type { StoreName } from '../site.ts';
import { ADMINISTRATION, MEMBERS } from './administration.ts';
import { ALLOCATIONS } from './allocations.ts';
import { DISCOVERY, PROPOSALS } from './cloud.ts';
import { HOOK } from './hook.ts';
import { CNI, NETBOX, OVN } from './integrations.ts';
import { NETWORKS } from './networks.ts';
import type { Operation } from './operation.ts';
import { PLANS, RENUMBERINGS } from './planning.ts';
import { HOSTS, VMS } from './vms.ts';

/** Each group of operations, with the shares of the requests from which a seed picks one. A group with a favorite gets the largest. */
const GROUPS: readonly (readonly [readonly Operation[], shares: readonly number[]])[] = [
  [ALLOCATIONS, [100]],
  [HOOK, [0, 8, 25]],
  [VMS, [0, 8, 25]],
  [HOSTS, [0, 0, 10, 50]],
  [NETWORKS, [0, 3, 10, 30]],
  [RENUMBERINGS, [0, 3, 12]],
  [PLANS, [0, 0, 0, 8]],
  [ADMINISTRATION, [0, 0, 15]],
  [DISCOVERY, [0, 0, 0, 30]],
  [PROPOSALS, [0, 0, 0, 30]],
  [CNI, [0, 0, 20]],
  [NETBOX, [0, 0, 20]],
  [OVN, [0, 0, 0, 15]],
  [MEMBERS, [0.5]],
];

/** The operations that a store has. */
export function operationsOn(store: StoreName): Operation[] {
  return groupsOn(store).flatMap(([operations]) => operations);
}

function groupsOn(store: StoreName) {
  return GROUPS.filter(([operations]) => operations !== MEMBERS || store === 'etcd');
}

/** How often one seed draws each operation. */
export class Mix {
  readonly #bounds: (readonly [number, Operation])[] = [];
  #total = 0;

  constructor(random: Random, store: StoreName, favorites?: RegExp) {
    for (const [operations, shares] of groupsOn(store)) {
      const hasFavorite = operations.some(({ route }) => favorites?.test(route));
      const share =
        (hasFavorite ? Math.max(...shares) : random.pick(shares)) /
        operations.reduce((sum, { weight }) => sum + weight, 0);
      for (const operation of operations) {
        const emphasis = favorites?.test(operation.route) ? random.pick([6, 15]) : random.pick([0.2, 1, 1, 3]);
        this.#total += share * operation.weight * emphasis;
        this.#bounds.push([this.#total, operation]);
      }
    }
  }

  draw(random: Random): Operation {
    const at = random.next() * this.#total;
    return this.#bounds.find(([bound]) => at < bound)![1];
  }
}
