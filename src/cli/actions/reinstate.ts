import { existsSync } from 'node:fs';
import { forgetNodes } from '../../features/hypervisors/agent/nodes.ts';
import { withoutScriptVariables } from '../../config/environment.ts';
import { loadConfig } from '../../config/load.ts';
import { successionFolder } from '../../config/succession.ts';
import { PoolError } from '../../base/errors.ts';
import { reinstateService } from '../../server/succession/stepped-down.ts';
import type { Context } from '../command.ts';
import { withServiceSettings } from '../doctor/settings-file.ts';
import { defined, flagError } from '../parse/input.ts';
import { serveFlags } from '../flags/serve-flags.ts';
import { restartRunningAgent } from '../setup/agent.ts';
import { Programs } from '../setup/programs.ts';
import { agentOfLocalService } from '../setup/server/local-agent.ts';

/** Runs `ippool reinstate`, and returns the exit code. The service notices the change by itself. */
export async function runReinstate({ input, out, env: ownEnv }: Context): Promise<number> {
  const flags = defined({ data: input.text('data') });
  const { env, findings } = withServiceSettings(undefined, flags, withoutScriptVariables(ownEnv));
  const isUnit = findings.length > 0;
  if (isUnit && process.getuid?.() !== 0) throw new PoolError('usage', 'Run ippool reinstate as root');
  const { config: file, ...settings } = serveFlags(flags, env);
  const config = loadConfig(settings, file, env);
  const dir = successionFolder(config);
  if (!existsSync(dir)) throw flagError('data', `must be the data folder of the service, but ${dir} does not exist`);

  const successor = await reinstateService(dir);
  if (!successor) {
    await out.line(`Nothing to do: the service in ${dir} has not stepped down.`);
    return 0;
  }

  const agent = isUnit ? await agentOfLocalService(config.port) : undefined;
  if (agent) {
    forgetNodes(agent);
    await restartRunningAgent(new Programs(ownEnv));
  }

  await out.line(`Reinstated the service in ${dir}. If ${successor.url} returns, it steps down.`);
  await out.line(
    'Hint: networks with agents allocate nothing until their hosts have registered their VMs again. See: ippool host list',
  );
  await out.line('Hint: on each host that used the other service, run: ippool setup libvirt (or proxmox) --server URL');
  return 0;
}
