import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { CA_CERTIFICATE, CA_FOLDER, CA_KEY } from '../../../../config/auto-tls.ts';
import { writeSetupFile } from '../../files.ts';
import { planServiceLaunch, SERVICE_ENV_FILE } from '../../local-service.ts';
import type { Programs } from '../../programs.ts';
import { planOf, type SetupStep, type StepPlan } from '../../steps.ts';
import { giveToService } from '../ownership.ts';
import type { Goal } from '../plan.ts';
import { clusterFileSteps, type NewNode, setNode } from './node.ts';
import { readyStep } from './ready.ts';

interface Joining extends NewNode {
  /** The cluster's CA, in PEM format. */
  readonly authority: { readonly key: string; readonly certificate: string };
  /** The steps that add the member to the cluster. They run just before the node starts. */
  readonly admission: readonly SetupStep[];
}

/** Plans the first start of a node in an existing cluster. The service must be stopped, and have no data. @throws PoolError */
export async function planJoinedNode(goal: Goal, joining: Joining, programs: Programs): Promise<StepPlan> {
  const { settings, variables, config, endpoint } = goal;
  const folder = config.autoTls?.dir ?? join(config.data, CA_FOLDER);
  const saveCa = () => {
    for (const each of [config.data, folder]) mkdirSync(each, { recursive: true, mode: 0o700 });
    writeSetupFile(join(folder, CA_KEY), joining.authority.key, 0o600);
    writeSetupFile(join(folder, CA_CERTIFICATE), joining.authority.certificate);
    giveToService(config.data);
  };
  const launch = await planServiceLaunch(config.port, programs, settings.environmentWith(variables));
  const start = launch.steps.findIndex(({ text }) => text === settings.unit.launchStep('Start').text);
  return planOf([
    ...clusterFileSteps(joining, config.data),
    { text: `Make the service the node ${joining.name}: change ${SERVICE_ENV_FILE}`, run: () => setNode(true) },
    { text: `Save the cluster's CA in ${folder}`, run: saveCa },
    ...settings.writeSteps(variables, `Accept other hosts with TLS on port ${config.port}`),
    ...launch.steps.slice(0, start),
    ...joining.admission,
    ...launch.steps.slice(start, start + 1),
    readyStep(endpoint, programs),
    ...launch.steps.slice(start + 1),
  ]);
}
