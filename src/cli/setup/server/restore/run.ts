import type { Context } from '../../../command.ts';
import { printable } from '../../../output/printable.ts';
import type { Programs } from '../../programs.ts';
import type { SetupProgress } from '../../progress.ts';
import { planOf } from '../../steps.ts';
import { serverAdvice } from '../advice.ts';
import { goalOf, planServer, planStart, publicUrlOf } from '../plan.ts';
import { adviceOnHosts, nearbyUrlOf, waitForOwnHost } from './next-steps.ts';
import { planRecovery } from './plan.ts';

/** Recovers the service from the copies in a folder, and prints each step. Returns the exit code. */
export async function runRecovery(
  folder: string,
  context: Context,
  programs: Programs,
  progress: SetupProgress,
): Promise<number> {
  const recovery = await planRecovery(folder, context, programs);
  const { input } = recovery;
  await progress.run(recovery);
  if (input.on('dry-run') && recovery.steps.length > 0) {
    // The remaining steps depend on the answers of the restored service.
    const text = "Start the service, connect this machine's agent and root's login, and set up the nightly backups";
    await progress.run(planOf([{ text }]));
    return progress.finish([]);
  }

  const goal = await goalOf(input, programs);
  await progress.run(await planStart(goal, input, programs));
  const { steps, notes } = await planServer(goal, { ...context, input }, programs);
  await progress.run({ steps, notes: steps.length > 0 ? [...notes, ...(await serverAdvice(goal, programs))] : notes });
  if (input.on('dry-run')) return progress.finish([]);

  progress.note(await waitForOwnHost(context.env, programs));
  const url = nearbyUrlOf(recovery, goal) ?? publicUrlOf(goal);
  const { awaited, lines } = await adviceOnHosts(url, context.env, programs);
  const code = await progress.finish([`The recovered service runs at ${url}.`], { url, awaited_hosts: awaited });
  // These lines are not wrapped, so that they can be copied.
  if (!context.out.isJson) for (const line of lines) await context.out.line(printable(line));
  return code;
}
