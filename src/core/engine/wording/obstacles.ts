import { describeObstacle } from '../../../base/obstacle-kinds.ts';
import type { Obstacle } from '../../pool/network/obstacles.ts';
import { isLimited, type Scope, seesHosts } from '../scope/scope.ts';

/** Returns the words that follow "ADDRESS is", without the names that a caller may not learn. */
export function describeObstacleTo(
  scope: Pick<Scope, 'networks' | 'tenant' | 'host'>,
  { kind, host, guest }: Obstacle,
): string {
  return describeObstacle({
    kind,
    host: seesHosts(scope) ? host : undefined,
    guest: isLimited(scope) ? undefined : guest,
  });
}
