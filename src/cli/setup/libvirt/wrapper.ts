import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Programs } from '../programs.ts';
import { planOf, type StepPlan } from '../steps.ts';
import { oldHooks } from './hooks.ts';

const TIMER_COPIES = '/usr/local/lib/ippool-hook';

/**
 * Updates the copies of the generic hook that libvirt and cron run. The script that has installed them does the work, because a host may
 * have no ippool. The former copies still work, so an obstacle, such as an older service, only becomes a note.
 */
export async function planWrapperUpdate(programs: Programs): Promise<StepPlan> {
  // The bundle is in dist/, beside config/.
  const script = fileURLToPath(new URL('../config/hook-host.sh', import.meta.url));
  const hasCopies = oldHooks().length > 0 || existsSync(TIMER_COPIES);
  if (!hasCopies || !existsSync(script)) return planOf([]);

  const { isSuccess, stdout, stderr } = await programs.attempt('sh', script, 'update', '--dry-run');
  if (!isSuccess) {
    const reason = stderr.trim().replace(/^ippool: /, '');
    return { steps: [], notes: [`The generic hook of libvirt stays as it is, because ${reason}.`] };
  }

  const run = () => programs.run('sh', script, 'update');
  const user = stdout.includes('/libvirt/') ? 'libvirt' : 'cron';
  return planOf(stdout === '' ? [] : [{ text: `Update ${user}'s copy of the generic hook`, run }]);
}
