// Does what config/libvirt/hook.sh does for a domain in a bound network.
import type { Machine } from './machine.ts';

export interface HookResult {
  readonly isOk: boolean;
  readonly text: string;
}

interface Headers {
  readonly isForced?: boolean;
  readonly hasManagedSave?: boolean;
  readonly isFailedStart?: boolean;
}

/** How many seconds the hook waits for an agent that is not running. */
const WAIT = 5;
/** How long a permit of `ippool force` lasts; milliseconds. */
const PERMIT_MS = 300_000;

export async function runHook(machine: Machine, operation: string, input: string): Promise<HookResult> {
  if (operation === 'start') return runStartHook(machine, input);
  if (!['restore', 'prepare', 'port-created'].includes(operation)) return ask(machine, `libvirt/${operation}`, input);
  const { stage, permits, cache } = machine;
  const [, uuid = ''] = /<uuid>(.*?)<\/uuid>/.exec(input.split('<owner>').at(-1)!) ?? [];
  if (operation === 'prepare') machine.starting.add(uuid);
  const isForced = stage.time.now < (permits.get(uuid) ?? 0);
  if (isForced) permits.set(uuid, stage.time.now + PERMIT_MS);
  if (isForced && operation === 'prepare') machine.usedPermits.add(uuid);
  const hasManagedSave = operation === 'restore' && machine.libvirt.domains.get(uuid)?.managed !== undefined;
  const result = await ask(machine, `libvirt/${operation}`, input, { isForced, hasManagedSave });
  if (result.isOk) return result;
  if (isForced) {
    cache.forced.set(uuid, machine.now());
    cache.stopped.delete(uuid);
    machine.starting.delete(uuid);
    return { isOk: true, text: '' };
  }
  const override = `If the VM starts anyway, it may get no address, or use one that another guest has. To accept that, run: ippool force ${uuid}`;
  return result.text.includes('ippool force ') ? result : { isOk: false, text: `${result.text}. ${override}` };
}

async function runStartHook(machine: Machine, input: string): Promise<HookResult> {
  const result = await post(machine, 'libvirt/start', input, 5000);
  if (!result?.isOk) machine.kernel?.clearPorts(/<uuid>(.*?)</.exec(input)![1]!, input);
  return { isOk: true, text: '' };
}

export function runStartedHook({ permits, usedPermits, starting }: Machine, uuid: string): void {
  starting.delete(uuid);
  usedPermits.delete(uuid);
  permits.delete(uuid);
}

/** `ippool force UUID`. It needs neither the agent nor the service. */
export async function runForce(machine: Machine, uuid: string): Promise<void> {
  machine.permits.set(uuid, machine.stage.time.now + PERMIT_MS);
  await post(machine, 'libvirt/force', uuid, 5000, { isForced: true });
}

/** `ippool force --new-hardware`. */
export function runNewHardware(machine: Machine): Promise<HookResult> {
  return ask(machine, 'new-hardware', '');
}

async function ask(machine: Machine, path: string, input: string, headers: Headers = {}): Promise<HookResult> {
  for (let waited = 0; ; waited++) {
    const result = await post(machine, path, input, 60_000, headers);
    if (result) return result;
    if (waited === WAIT) return { isOk: false, text: 'The agent is not running' };
    await machine.stage.wait(1000, machine.power);
  }
}

export async function runReleaseHook(machine: Machine, uuid: string, input: string): Promise<void> {
  if (machine.usedPermits.delete(uuid)) machine.permits.delete(uuid);
  const isFailedStart = machine.starting.delete(uuid);
  const result = await post(machine, 'libvirt/release', input, 5000, { isFailedStart });
  if (!result?.isOk && !isFailedStart && machine.cache.exists) machine.cache.stopped.add(uuid);
  if (!result?.isOk) machine.kernel?.clearPorts(uuid, input);
}

/** Undefined: nothing listens, or the agent has crashed before its answer. It never resolves if the host loses power. */
function post(
  machine: Machine,
  path: string,
  input: string,
  limitMs: number,
  { isForced = false, hasManagedSave = false, isFailedStart = false }: Headers = {},
): Promise<HookResult | undefined> {
  const { stage, power } = machine;
  return new Promise((resolve) => {
    // The shell and curl take a moment to start.
    stage.time.after(power, stage.between(5, 30), () => {
      const { run } = machine;
      const handler = run?.routes?.[`POST /${path}`];
      if (!run || !handler || run.isDeaf) return resolve(undefined);
      const end = (result?: HookResult) => {
        if (!run.hooks.delete(end)) return;
        clearTimeout(timeout);
        stage.time.after(power, 1, () => resolve(result));
      };
      const timeout = setTimeout(() => end({ isOk: false, text: 'The agent did not answer in time' }), limitMs);
      run.hooks.add(end);
      const answer = async () => {
        await stage.wait(1, run.process);
        return handler(input, { isOutdated: false, isForced, hasManagedSave, isFailedStart });
      };
      answer().then(
        (text) => end({ isOk: true, text }),
        (error: Error) => {
          if (error instanceof TypeError || error instanceof SyntaxError) stage.fail('crash', String(error.stack));
          end({ isOk: false, text: error.message });
        },
      );
    });
  });
}
