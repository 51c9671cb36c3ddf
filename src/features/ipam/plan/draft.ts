/*
 * This folder gives advice about networks and changes nothing by itself. Its main job is to turn a list of requirements, such as "a network
 * for 200 hosts", into a plan. In this folder, a block is a network or a container, and a ref is the key of a requirement.
 *
 * `draft` is the entry point. outline.ts arranges the requirements in a tree and computes their sizes, layout.ts matches them with existing
 * blocks, and place.ts finds a free CIDR for each of the others. The resulting `PlanDraft` can be saved (events.ts, plan-table.ts), and
 * apply.ts later turns it into events of the pool.
 *
 * The other files serve reports: check/ has the health checks, recommend.ts and steps.ts turn their findings into recommendations, and
 * use-over-time.ts and forecast.ts compute past and future usage. renumbering/ moves all VMs of a network to another network.
 */

import { mapStepwise, type Steps } from '../../../base/collections/steps.ts';
import { PoolError } from '../../../base/errors.ts';
import { compareCidrs, sizeOf } from '../../../base/net/cidr.ts';
import { decideAddContainer } from '../../../core/pool/decide/container.ts';
import { gatewayOrDefault } from '../../../core/pool/decide/default-gateway.ts';
import { decideAddNetwork } from '../../../core/pool/decide/network.ts';
import type { ContainerChanged, NetworkAdded, Origin } from '../../../core/pool/events/events.ts';
import type { ExistingBlock } from './existing.ts';
import { type LayoutOptions, layOutPlan } from './layout.ts';
import type { BlockShortage, Unplaced } from './place.ts';
import type { PlannedNetwork, PlannedSubnet } from './planned-network.ts';

/** The event that adds a planned network or container, without its time, actor, and request ID. */
export type Addition = Omit<NetworkAdded, keyof Origin> | Omit<ContainerChanged, keyof Origin>;

export interface DraftBlock {
  readonly ref: string;
  /** The ref of the block's parent container, if the plan adds that container too. */
  readonly parent?: string | undefined;
  /** Set instead of `parent` if the parent container already exists. */
  readonly within?: { readonly ref: string; readonly id: string };
  readonly priority?: number | undefined;
  readonly added: Addition;
  /** Set if the plan chose the CIDR. Absent if the request named the CIDR, or if an earlier release made the plan. */
  readonly chosen?: true;
  /** The number of VMs that the network is sized for. */
  readonly hosts?: number;
  readonly subnet?: PlannedSubnet;
}

/** The result of planning: the blocks to add, and the requirements that did not fit. */
export interface PlanDraft {
  /** The blocks to add, sorted by address, with each container before its children. */
  readonly blocks: readonly DraftBlock[];
  readonly unplaced: readonly (Omit<Unplaced<PlannedNetwork>, 'requirement'> & { readonly ref: string })[];
  readonly shortages: readonly BlockShortage[];
  /** The blocks that a declarative plan does not add because they already exist. */
  readonly existing?: readonly ExistingBlock[];
}

export interface DraftOptions extends LayoutOptions {
  /** Generates a unique ID. */
  readonly newId: () => string;
  /** The gateway for networks whose settings do not specify one. */
  readonly defaultGateway: 'first' | 'last' | undefined;
}

/**
 * Finds a CIDR for each requirement, and builds the events that would add the blocks. It does not change the pool. The pool's networks must
 * not change while the generator is paused.
 *
 * @throws PoolError `network_draining` if the container is not active; `invalid_request` or `network_exists` for a requirement that
 *   would be invalid at any address
 */
export function* draft(options: DraftOptions): Steps<PlanDraft> {
  const { pool, vrf, newId, defaultGateway } = options;
  const { placed, unplaced, shortages, existing } = yield* layOutPlan(options);

  const names = new Set<string>();
  // A container is placed before a network with the same CIDR, and the stable sort keeps it first.
  const sorted = placed.toSorted((a, b) => compareCidrs(a.cidr, b.cidr));
  const blocks = yield* mapStepwise(sorted, BLOCK, ({ requirement, cidr, within }): DraftBlock => {
    const { ref, parent, priority, kind, name, settings, subnet, minHosts } = requirement;
    const isSized = minHosts !== undefined && (requirement.cidr ?? requirement.prefixLength) === undefined;
    if (name !== undefined && names.has(name)) throw duplicateError(ref, name);
    if (name !== undefined) names.add(name);

    const gateway = gatewayOrDefault(settings, sizeOf(cidr), defaultGateway);
    const spec = { ...settings, ...(kind === 'network' && { gateway }), cidr, name, vrf };
    const [event] = (kind === 'container' ? decideAddContainer : decideAddNetwork)(pool, newId(), spec, NOBODY);
    const { at: _, actor: __, request_id: ___, ...added } = event as NetworkAdded | ContainerChanged;

    return {
      ref,
      ...(parent !== undefined && (within === undefined ? { parent } : { within: { ref: parent, id: within } })),
      ...(priority !== undefined && { priority }),
      added,
      ...(!requirement.cidr && { chosen: true }),
      ...(isSized && { hosts: minHosts }),
      ...(subnet && { subnet }),
    };
  });

  const lost = unplaced.map(({ requirement: { ref }, ...rest }) => ({ ref, ...rest }));
  return { blocks, unplaced: lost, shortages, ...(existing.length > 0 && { existing }) };
}

/** The time slicer's cost of building the event for one block; see {@link Steps}. */
const BLOCK = 80;
const NOBODY: Origin = { at: 0, actor: '', request_id: '' };

function duplicateError(ref: string, name: string): PoolError {
  const text = `name of the requirement ${ref} is invalid: the name ${name} is already used by another requirement`;
  return new PoolError('invalid_request', text, { field: 'name', ref });
}
