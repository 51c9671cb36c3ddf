import { invalid } from '../../../api/validation/fields.ts';
import type { Cidr } from '../../../base/net/cidr.ts';
import type { Scope } from '../../../core/engine/scope/scope.ts';
import type { UseCases } from '../../use-cases.ts';
import { createdSettings, type NetboxPrefix, refuseOtherVrf } from './prefixes.ts';
import type { ChildBody } from './requests.ts';

type Carving = UseCases['carving'];

/**
 * Returns the first free blocks of a container. For a network, which has no children, it returns the whole CIDR, as NetBox would. An
 * empty list would make Ansible report success; this list makes it send a POST, whose error explains the problem.
 */
export async function freeBlocksIn(
  carving: Carving,
  scope: Scope,
  parent: NetboxPrefix,
  limit: number,
): Promise<Cidr[]> {
  if (parent.kind === 'network') return [parent.cidr];
  const free: Cidr[] = [];
  for await (const slice of carving.blocks(scope, parent.id, { status: 'free' })) {
    if (free.push(...slice.map(({ cidr }) => cidr)) >= limit) break;
  }
  return free.slice(0, limit);
}

/** Carves the first free block of a length, as NetBox does. @throws PoolError `invalid_request`, `pool_exhausted` */
export async function carveFrom(
  carving: Carving,
  scope: Scope,
  parent: NetboxPrefix,
  body: ChildBody,
): Promise<NetboxPrefix> {
  if (parent.kind === 'network') {
    const remedy = 'use a parent with the status container (ippool network add CIDR --container)';
    throw invalid('parent', `${parent.cidrText} provides addresses, not prefixes: ${remedy}`);
  }
  refuseOtherVrf(parent, body);
  const kind = body.status === 'container' ? 'container' : 'network';
  const settings = { ...createdSettings(body), ...(kind === 'network' && { gateway: null }) };
  const request = { kind, prefixLength: body.prefix_length, strategy: 'first', settings } as const;
  return (await carving.carve(scope, parent.id, request)).blocks[0] as NetboxPrefix;
}
