import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { HOOK } from '../../features/hypervisors/agent/libvirt/hook-calls.ts';
import { HOOKSCRIPT } from '../../features/hypervisors/agent/proxmox/config.ts';
import { readSettings } from '../../features/hypervisors/agent/settings.ts';
import { nodeFetch } from '../../client/node-fetch.ts';
import { Programs } from '../setup/programs.ts';
import { setupRefusal } from '../setup/steps.ts';

const TIMEOUT_MS = 20_000;

/**
 * Runs the `force` command of the installed hook, because the hook decides whether a VM may start. This function does not read the agent's
 * settings, because an error in them may be why the agent is down.
 *
 * @returns the output of the hook
 */
export async function forceStart(vm: string, env: NodeJS.ProcessEnv): Promise<string> {
  const programs = new Programs(env);
  const [hook, ...args] = await hookCommand(programs, vm);
  const { status, stdout, stderr, error } = spawnSync(hook, args, { env: programs.environment, encoding: 'utf8' });
  if (error) throw setupRefusal(`Cannot run ${hook}: ${error.message}. Run ippool setup again to repair it`);
  if (status !== 0) throw setupRefusal(stderr.trim().replaceAll(/^ippool: /gm, ''));
  return stdout;
}

/** @returns the answer of the agent */
export async function acceptNewHardware(): Promise<string> {
  const { socket } = readSettings();
  const request = { method: 'POST', headers: {}, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await nodeFetch(socket)('http://agent/new-hardware', request).catch(() => {
    throw setupRefusal(`The agent does not answer at ${socket}. Start it with: systemctl start ippool-agent`);
  });
  const text = await response.text();
  if (response.status !== 200) throw setupRefusal(text);
  return text;
}

async function hookCommand(programs: Programs, vm: string): Promise<[hook: string, ...args: string[]]> {
  if (existsSync(HOOK)) return [HOOK, 'force', vm];
  const hookscript = programs.find('pvesm') && (await programs.run('pvesm', 'path', HOOKSCRIPT)).trim();
  if (hookscript && existsSync(hookscript)) return [hookscript, vm, 'force'];
  throw setupRefusal(
    'This machine has no hook of ippool. Run ippool force on the hypervisor that has refused the start',
  );
}
