import { serviceUnit } from '../../local-service.ts';
import type { Programs } from '../../programs.ts';
import { configOf, environmentOf } from '../../service-data.ts';
import { type Plan, planOf } from '../../steps.ts';
import { endpointOf } from '../endpoint.ts';
import { isNode } from './node.ts';
import { isReady, readyStep } from './ready.ts';

/** Plans the end of a node's upgrade, which waits until the restarted node is back, so that the next one can follow at once. */
export async function planNodeUpgrade(programs: Programs): Promise<Plan> {
  const unit = serviceUnit(programs);
  if (!isNode() || !(await unit.shouldRun())) return planOf([]);
  const endpoint = await endpointOf(configOf(unit, environmentOf(unit)));
  // Do not wait for a node that was not ready before the upgrade, because that would only leave the package half installed.
  if (!(await isReady(endpoint)))
    return {
      steps: [],
      notes: ['This node was not ready before the upgrade. Run ippool status before you upgrade another one.'],
    };
  return { steps: [readyStep(endpoint, programs)], notes: ['Upgrade the nodes of the cluster one at a time.'] };
}
