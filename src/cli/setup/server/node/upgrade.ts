import { serviceUnit } from '../../local-service.ts';
import type { Programs } from '../../programs.ts';
import { environmentOf, serviceConfigOf } from '../../service-data.ts';
import { planOf, type StepPlan } from '../../steps.ts';
import { serviceEndpointOf } from '../endpoint.ts';
import { isNode } from './node.ts';
import { isNodeReady, readyStep } from './ready.ts';

/** Plans the last step of a node's upgrade: wait until the restarted node is ready, so that the next node can be upgraded at once. */
export async function planNodeUpgrade(programs: Programs): Promise<StepPlan> {
  const unit = serviceUnit(programs);
  if (!isNode() || !(await unit.shouldRun())) return planOf([]);
  const endpoint = await serviceEndpointOf(serviceConfigOf(unit, environmentOf(unit)));
  // Do not wait for a node that was not ready before the upgrade, because a failed wait would leave the package half installed.
  if (!(await isNodeReady(endpoint))) {
    return {
      steps: [],
      notes: ['This node was not ready before the upgrade. Run ippool status before you upgrade another one.'],
    };
  }
  return { steps: [readyStep(endpoint, programs)], notes: ['Upgrade the nodes of the cluster one at a time.'] };
}
