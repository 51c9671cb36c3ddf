// Does what config/libvirt/hook.sh does for a domain in a bound network.
import type { Machine } from './machine.ts';

export interface HookResult {
  readonly isOk: boolean;
  readonly text: string;
}

/** How many seconds the hook waits for an agent that is not running. */
const WAIT = 5;

export async function runHook(machine: Machine, operation: string, input: string): Promise<HookResult> {
  for (let waited = 0; ; waited++) {
    const result = await post(machine, operation, input, 60_000);
    if (result) return result;
    if (waited === WAIT) return { isOk: false, text: 'The agent is not running' };
    await machine.stage.wait(1000, machine.power);
  }
}

export async function runReleaseHook(machine: Machine, uuid: string, input: string): Promise<void> {
  const result = await post(machine, 'release', input, 5000);
  if (!result?.isOk && machine.cache.exists) machine.cache.stopped.add(uuid);
}

/** Undefined: nothing listens, or the agent has crashed before its answer. It never resolves if the host loses power. */
function post(machine: Machine, operation: string, input: string, limitMs: number): Promise<HookResult | undefined> {
  const { stage, power } = machine;
  return new Promise((resolve) => {
    // The shell and curl take a moment to start.
    stage.time.after(power, stage.between(5, 30), () => {
      const { run } = machine;
      const handler = run?.routes?.[`POST /libvirt/${operation}`];
      if (!run || !handler) return resolve(undefined);
      const end = (result?: HookResult) => {
        if (!run.hooks.delete(end)) return;
        clearTimeout(timeout);
        stage.time.after(power, 1, () => resolve(result));
      };
      const timeout = setTimeout(() => end({ isOk: false, text: 'The agent did not answer in time' }), limitMs);
      run.hooks.add(end);
      const answer = async () => {
        await stage.wait(1, run.process);
        return handler(input, 2);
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
