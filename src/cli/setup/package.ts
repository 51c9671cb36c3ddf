// The commands that the scripts of the Debian package call, besides `ippool setup upgrade`.
import type { Context } from '../command.ts';
import { localAgent } from '../connect/agent-target.ts';
import { serviceUnit } from './local-service.ts';
import { Programs } from './programs.ts';
import { SetupProgress } from './progress.ts';
import { Admin } from './server/admin.ts';
import { isNode } from './server/node/node.ts';
import { ServiceSettings } from './server/settings.ts';
import { planCopyBeforeStart } from './service-data.ts';
import { setupRefusal } from './steps.ts';

const REMEDY = 'Undo the setup on those hosts first. To remove the package anyway, first run: systemctl stop ippool';

/**
 * Refuses to remove the package while this machine is a cluster node, or while other hosts are online and use its service. If the service
 * cannot be queried, it only warns.
 *
 * @throws PoolError
 */
export async function checkRemoval({ env, out }: Context): Promise<number> {
  if (isNode()) {
    throw setupRefusal(
      'This machine is a node of a cluster. First run: ippool setup server --undo. If the cluster has no quorum, add --force',
    );
  }
  let admin: Admin;
  try {
    admin = await Admin.connect(new ServiceSettings(new Programs(env)), env);
  } catch {
    out.warn('Cannot ask ippool.service which hosts use it. Once it is stopped, such hosts cannot start new VMs');
    return 0;
  }
  await admin.requireNoOtherHosts(localAgent()?.host, REMEDY);
  return 0;
}

/** Copies the service's data if its next start will convert it. @throws PoolError */
export async function copyData(context: Context): Promise<number> {
  const programs = new Programs(context.env);
  const progress = new SetupProgress(context);
  await progress.run(await planCopyBeforeStart(serviceUnit(programs), programs));
  return progress.finish([]);
}
