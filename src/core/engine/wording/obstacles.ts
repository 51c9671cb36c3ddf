import { PoolError } from '../../../base/errors.ts';
import { describeObstacle } from '../../../base/obstacle-kinds.ts';
import type { LocatedAllocation } from '../../pool/allocation/located-allocation.ts';
import { type Obstacle, obstacleError, type Obstacles } from '../../pool/network/obstacles.ts';
import { isLimited, type Scope, seesHosts } from '../scope/scope.ts';

type Limits = Pick<Scope, 'networks' | 'tenant' | 'host'>;

/** Returns the words that follow "ADDRESS is", without the names that a caller may not learn. */
export function describeObstacleTo(scope: Limits, { kind, host, guest }: Obstacle): string {
  return describeObstacle({
    kind,
    host: seesHosts(scope) ? host : undefined,
    guest: isLimited(scope) ? undefined : guest,
  });
}

/** Call it if a guest is about to use an existing allocation. @throws PoolError `agents_pending` */
export function refuseRecord(obstacles: Obstacles, scope: Limits, located: LocatedAllocation): void {
  const obstacle = obstacles.againstRecord(located);
  if (!obstacle) return;

  const {
    network,
    allocation: { vm_id },
  } = located;
  if (seesHosts(scope)) throw obstacleError('agents_pending', network, obstacle, { vm_id });

  const ip = network.ipAt(obstacle.offset);
  const text = `${ip} is ${describeObstacleTo(scope, obstacle)}. Ask an operator`;
  throw new PoolError('agents_pending', text, { ip, network: network.id, vm_id });
}
