import { hasHeardMarker, removeHeardMarker } from '../../core/store/journal/heard-marker.ts';
import { SITE_REALM } from '../../core/roster/events.ts';
import type { ServiceParts } from './parts.ts';
import { recordRollbacks } from './rollbacks.ts';

const SELF = { actor: 'ippool', requestId: 'start' } as const;

/** Prepares the wait once the store is open, and before anything else is written. A full disk must not prevent the start. */
export async function openHostWait(parts: ServiceParts): Promise<void> {
  const { config, cases, log } = parts;
  if (!config.readsOnly) {
    try {
      await cases.hostNotes.open();
      await recordRollbacks(parts);
      await adoptHeardMarker(parts);
      await cases.hostWait.settleNamedHosts(SELF);
    } catch (error) {
      log.warn({ err: error }, 'could not record this start; the next call of a host tries again');
    }
  }

  const { report } = cases.hostWait;
  if (report) log.warn({ hosts: report.hosts }, `${report.problem}. ${report.remedy}`);
}

/** Moves the marker of release 1.2.0 into the data. It says nothing about data that is new, or has been restored since. */
async function adoptHeardMarker({ config: { data, memory }, cases, applier, states }: ServiceParts): Promise<void> {
  if (memory || !(await hasHeardMarker(data))) return;

  if (!applier.isEmpty && states.roster.generationOf(SITE_REALM) === 0) {
    await cases.hostWait.settleNamedHosts(SELF, { areHeard: true });
  }
  await removeHeardMarker(data);
}
