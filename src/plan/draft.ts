import { mapStepwise, type Steps } from '../collections/steps.ts';
import { PoolError } from '../errors.ts';
import { type Cidr, sizeOf } from '../net/cidr.ts';
import { decideAddContainer } from '../pool/decide/container.ts';
import { gatewayOrDefault } from '../pool/decide/default-gateway.ts';
import { decideAddNetwork } from '../pool/decide/network.ts';
import type { ContainerChanged, NetworkAdded, Origin } from '../pool/events.ts';
import type { ExistingBlock } from './existing.ts';
import { layOut, type LayoutOptions } from './layout.ts';
import type { Shortage, Unplaced } from './place.ts';
import type { PlannedNetwork, PlannedSubnet } from './planned-network.ts';

/** A network or container as a plan adds it: the event, without who does so, and when. */
export type Addition = Omit<NetworkAdded, keyof Origin> | Omit<ContainerChanged, keyof Origin>;

export interface PlannedBlock {
  readonly ref: string;
  /** The ref of the container in the plan that it lies in. */
  readonly parent?: string | undefined;
  /** Instead of `parent`, if that container exists already. An earlier release then refuses to apply the plan. */
  readonly within?: { readonly ref: string; readonly id: string };
  readonly priority?: number | undefined;
  readonly added: Addition;
  /** The plan has chosen its place. Absent: it was requested by its CIDR, or planned by an earlier release. */
  readonly chosen?: true;
  /** The number of VMs that it is sized for. */
  readonly hosts?: number;
  readonly subnet?: PlannedSubnet;
}

/** What a plan adds, and what has no place. */
export interface Draft {
  /** In the order of their addresses, each container before what lies in it. */
  readonly blocks: readonly PlannedBlock[];
  readonly unplaced: readonly (Omit<Unplaced<PlannedNetwork>, 'requirement'> & { readonly ref: string })[];
  readonly shortages: readonly Shortage[];
  /** What a declarative plan does not add, because it is there. */
  readonly existing?: readonly ExistingBlock[];
}

export interface DraftOptions extends LayoutOptions {
  /** Makes an id that nobody else has. */
  readonly newId: () => string;
  /** Of a network that says nothing about its gateway. */
  readonly defaultGateway: 'first' | 'last' | undefined;
}

/**
 * Finds places for what is wanted, and decides what would be added there. The pool stays as it is, and its networks must not
 * change between two steps.
 *
 * @throws PoolError `network_draining` unless the container is active; `invalid_request`, `network_exists` for what could not be
 *   added anywhere
 */
export function* draft(options: DraftOptions): Steps<Draft> {
  const { pool, vrf, newId, defaultGateway } = options;
  const { placed, unplaced, shortages, existing } = yield* layOut(options);
  const names = new Set<string>();
  const sorted = placed.toSorted((a, b) => byAddress(a.cidr, b.cidr));
  const blocks = yield* mapStepwise(sorted, BLOCK, ({ requirement, cidr, within }): PlannedBlock => {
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

/** The cost of deciding about a block; see {@link Steps}. */
const BLOCK = 80;
const NOBODY: Origin = { at: 0, actor: '', request_id: '' };

/** A container that has the same CIDR as the only network in it was placed first, and stays there. */
function byAddress(a: Cidr, b: Cidr): number {
  if (a.base === b.base) return a.prefixLength - b.prefixLength;
  return a.base < b.base ? -1 : 1;
}

function duplicateError(ref: string, name: string): PoolError {
  const text = `name of the requirement ${ref} is invalid: the name ${name} is already used by another requirement`;
  return new PoolError('invalid_request', text, { field: 'name', ref });
}
