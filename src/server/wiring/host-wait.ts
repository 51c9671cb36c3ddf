// Connects the wait of `serve --wait-for` to its marker in the data folder, and to the log.
import { HostWait } from '../../core/host-lists/host-wait.ts';
import { hasHeardMarker, removeHeardMarker, writeHeardMarker } from '../../core/store/journal/heard-marker.ts';
import type { CoreParts } from './core-parts.ts';

/** Even without the setting, outdated data must lose its marker, because a later start may have the setting. */
export function hostWaitOf({ config: { waitFor, data, memory }, log }: CoreParts): HostWait {
  return new HostWait(waitFor, {
    save: async () => {
      log.info('heard from all hosts of --wait-for: new VMs get addresses');
      if (memory) return;
      await writeHeardMarker(data).catch((error: unknown) => {
        log.warn({ err: error }, `could not note that in ${data}, so the next start will wait for the hosts again`);
      });
    },
    erase: async () => {
      if (!memory) await removeHeardMarker(data);
    },
  });
}

/** Call it once the store is open, because a folder without data loses its marker then. */
export async function resumeHostWait(wait: HostWait, { config: { data, memory }, log }: CoreParts): Promise<void> {
  if (wait.isOn && !memory && (await hasHeardMarker(data))) wait.skip();

  const { report } = wait;
  if (report) log.warn({ hosts: report.hosts }, `${report.problem}. ${report.remedy}`);
}
