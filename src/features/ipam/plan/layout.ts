import type { Steps } from '../../../base/collections/steps.ts';
import type { Family } from '../../../base/net/address.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import type { AddressSpace } from '../../../core/pool/address-space.ts';
import { refuseInactive } from '../../../core/pool/network/network-status.ts';
import type { Container } from '../../../core/pool/tree/container.ts';
import { FreeBlocks } from '../../../core/pool/tree/free-blocks.ts';
import { type DeclarativeInput, type ExistingBlock, existingBlockOf, ExistingBlocks } from './existing.ts';
import { outline, type OutlineNode } from './outline.ts';
import { place, type Placed, type PlanningSpace, type PlanPlacement, type PlanStrategy } from './place.ts';
import type { PlannedNetwork } from './planned-network.ts';

export interface LayoutOptions extends Pick<PlanningSpace, 'findOccupied'> {
  readonly pool: AddressSpace;
  readonly vrf: string;
  /**
   * The container to allocate from. If it is undefined, the top-level requirements must either all have a CIDR, or all lack one. In the
   * second case, the plan uses 10.0.0.0/8.
   */
  readonly container: Container | undefined;
  readonly strategy: PlanStrategy;
  readonly wanted: readonly PlannedNetwork[];
  /** The ref of a new container that is to enclose existing blocks. */
  readonly enclosing?: string | undefined;
  /** Set for a declarative plan, which reuses existing blocks. Otherwise, every requirement gets a new block. */
  readonly declared?: DeclarativeInput | undefined;
}

export interface PlanLayout extends PlanPlacement<PlannedNetwork> {
  /** `within` is the id of the existing container that meets the parent requirement. */
  readonly placed: (Placed<PlannedNetwork> & { readonly within?: string | undefined })[];
  readonly existing: ExistingBlock[];
}

/** 10.0.0.0/8, the largest private block (RFC 1918). */
export const DEFAULT_SPACE: Cidr = { family: 4, base: 10n << 24n, prefixLength: 8 };

/** The cost of visiting a requirement or a block; see {@link Steps}. */
const VISIT = 8;

/** An address space that may already contain blocks, and the ref of the requirement that corresponds to it, if any. */
interface Site {
  readonly ref?: string;
  readonly cidr: Cidr | undefined;
  readonly container?: Container | undefined;
}

/** Finds an existing block or a free place for each requirement. @throws PoolError `network_draining`, `invalid_request` */
export function* layOutPlan(options: LayoutOptions): Steps<PlanLayout> {
  const { pool, vrf, container, strategy, wanted, enclosing, declared, findOccupied } = options;
  const family = (container ?? wanted.find(({ cidr }) => cidr))?.cidr?.family ?? 4;
  const existing = declared && new ExistingBlocks(pool, vrf, declared);
  const layout: PlanLayout = { placed: [], unplaced: [], shortages: [], existing: [] };

  const fill = function* (site: Site, parts: readonly OutlineNode<PlannedNetwork>[]): Steps {
    const found = existing?.match(parts, site.cidr);
    const missing: PlannedNetwork[] = [];
    for (const part of parts) {
      const { requirement } = part;
      const { ref, cidr } = requirement;
      const block = found?.get(part);
      if (block) {
        layout.existing.push(existingBlockOf(requirement, block));
        if (block.kind === 'container') yield* fill({ ref, cidr: block.cidr, container: block }, part.parts);
      } else if (cidr && ref === enclosing) {
        if (site.container) refuseInactive(site.container);
        layout.placed.push({ requirement, cidr });
        yield* fill({ ref, cidr }, part.parts);
      } else {
        missing.push({ ...requirement, parent: undefined }, ...part.parts.flatMap(requirementsOf));
      }
      yield VISIT;
    }
    if (missing.length > 0) yield* placeIn(site, missing);
  };

  const placeIn = function* (site: Site, missing: readonly PlannedNetwork[]): Steps {
    if (site.container) refuseInactive(site.container);
    if (site.container) yield* pool.tree.findFree(site.container);
    const free = site.container
      ? pool.tree.free(site.container)
      : yield* vacantIn(pool, vrf, site.cidr ?? everything(family));

    const { placed, unplaced, shortages } = yield* place(
      missing,
      { free, cidr: site.cidr, family, findOccupied },
      strategy,
    );

    for (const each of placed) {
      const isTop = each.requirement.parent === undefined && site.ref !== undefined;
      const requirement = { ...each.requirement, parent: site.ref };
      layout.placed.push(isTop ? { requirement, cidr: each.cidr, within: site.container?.id } : each);
      yield VISIT;
    }
    layout.unplaced.push(...unplaced);
    for (const shortage of shortages) {
      layout.shortages.push(site.ref === undefined ? shortage : { parent: site.ref, ...shortage });
    }
  };

  const isUnplaced = !container && wanted.every(({ cidr }) => !cidr);
  const around = isUnplaced ? pool.tree.parent({ kind: 'network', vrf, cidr: DEFAULT_SPACE }) : undefined;
  if (around) refuseInactive(around);
  yield* fill({ cidr: isUnplaced ? DEFAULT_SPACE : container?.cidr, container }, yield* outline(wanted, family));
  return layout;
}

/** Returns the unused parts of a CIDR that is not a container. */
export function* vacantIn({ tree }: AddressSpace, vrf: string, cidr: Cidr): Steps<FreeBlocks> {
  const free = new FreeBlocks(cidr);
  for (const child of tree.children({ vrf, cidr })) {
    free.learn(child.cidr);
    yield VISIT;
  }
  free.learn(undefined);
  return free;
}

function everything(family: Family): Cidr {
  return { family, base: 0n, prefixLength: 0 };
}

function requirementsOf({ requirement, parts }: OutlineNode<PlannedNetwork>): PlannedNetwork[] {
  return [requirement, ...parts.flatMap(requirementsOf)];
}
