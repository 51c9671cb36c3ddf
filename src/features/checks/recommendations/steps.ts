import { PoolError } from '../../../base/errors.ts';
import { changeLabels, markOf, userLabelsOf } from '../../../core/own-labels.ts';
import { formatCidr, parseCidr } from '../../../base/net/cidr.ts';
import { decideMerge } from '../../../core/pool/decide/merge.ts';
import { decideUpdateNetwork } from '../../../core/pool/decide/network.ts';
import type { Origin } from '../../../core/pool/events/events.ts';
import { guestMetadataOf } from '../../../core/pool/network/metadata.ts';
import { innerGateway } from '../../../core/pool/network/network-shape.ts';
import type { Network } from '../../../core/pool/network/network.ts';
import { findMoves, type Unmovable } from './defragment.ts';
import type { ScoredRecommendation } from './recommend.ts';
import type { PlanSurroundings } from '../../../core/pool/tree/surroundings.ts';

/** A step of a recommendation. It is an ordinary request, so the usual access rules, checks, and audit log apply to it. */
export interface PlanStep {
  readonly description: string;
  readonly method: 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: object;
}

/**
 * Returns the steps that carry out a recommendation. The list is empty if the steps would be refused now, or if a person has to decide
 * something first.
 */
export function stepsOf(
  around: PlanSurroundings,
  recommendation: ScoredRecommendation,
  unmovable: Unmovable,
  origin: Origin,
): PlanStep[] {
  try {
    return decideSteps(around, recommendation, unmovable, origin);
  } catch (error) {
    if (error instanceof PoolError) return [];
    throw error;
  }
}

function decideSteps(
  { pool, findOccupied }: PlanSurroundings,
  { kind, objects, subject = '', block = '' }: ScoredRecommendation,
  unmovable: Unmovable,
  origin: Origin,
): PlanStep[] {
  const [first, second] = objects;
  if (!first) return [];

  const { id, at } = first;
  switch (kind) {
    case 'resize':
      if (block === '') return [];
      decideUpdateNetwork(pool, pool.network(id), { cidr: parseCidr(block) }, origin);
      return [post(`Resize ${at} to ${block}`, id, 'resize', { cidr: block })];
    case 'allocate':
      return second ? [carve(second.id, block, pool.network(id))] : [];
    case 'consolidate': {
      if (objects.some((each) => unmovable.pinned.has(each.id))) return [];
      const network = pool.network(id);
      const prefixLength = network.cidr.prefixLength - 1;
      decideMerge(pool, network, { prefixLength }, origin);
      return [post(`Merge ${at} with its neighbor`, id, 'merge', { prefix_length: prefixLength })];
    }
    case 'defragment': {
      const container = pool.tree.container(id);
      const moves = findMoves(pool, container, unmovable, findOccupied(container.vrf, container.cidr));
      return moves.map(({ network, to }) => {
        const cidr = formatCidr(to);
        const step = carve(id, cidr, network);
        const description = `${step.description}, and renumber ${network.cidrText} into it`;
        return { ...step, description, body: { ...step.body, renumber_from: network.id } };
      });
    }
    case 'reclaim': {
      if (first.kind !== 'reservation') {
        return pool.find(id)?.count ? [] : [remove(`the ${first.kind} ${at}`, pathOf(id))];
      }
      return objects.map((each) =>
        remove(`the reservation ${each.at}`, `${pathOf(subject)}/reservations/${encodeURIComponent(each.id)}`),
      );
    }
  }
}

/**
 * Returns the step that adds a network modeled on `like`. It copies the metadata by which requests select a network, such as the site and
 * role, and the settings for guests, except routes.
 */
function carve(container: string, cidr: string, like: Network): PlanStep {
  const { site, role, environment, region, account, vlan } = like.settings.meta ?? {};
  // The new network is on the same host. All other marks describe only the existing network.
  const marks = { localTo: markOf(like.settings.meta, 'localTo') };
  const labels =
    like.settings.meta?.labels && changeLabels(undefined, { labels: userLabelsOf(like.settings.meta), marks });
  const { routes: _, ...forGuests } = guestMetadataOf(like.settings.meta);
  const meta = { site, role, environment, region, account, labels, vlan, ...forGuests };
  const gateway = innerGateway(like) === undefined ? (like.gatewayText ?? 'none') : 'first';
  const { subnet_length } = like.settings;
  return post(`Add the network ${cidr}`, container, 'children', { cidr, gateway, subnet_length, ...meta });
}

function post(description: string, network: string, action: string, body: object): PlanStep {
  return { description, method: 'POST', path: `${pathOf(network)}/${action}`, body };
}

function remove(what: string, path: string): PlanStep {
  return { description: `Delete ${what}`, method: 'DELETE', path };
}

function pathOf(network: string): string {
  return `/api/v1/networks/${encodeURIComponent(network)}`;
}
