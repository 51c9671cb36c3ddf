import { isLoopbackUrl } from '../../api/joining/join-secret.ts';
import type { DomainEvent, Reducers } from '../../core/store/reducers.ts';
import type { ServiceRecovered } from '../../core/installation/events.ts';
import type { HostReported } from '../../features/hypervisors/host-state/events.ts';
import { readSuccession, writeSuccession } from './file.ts';

/** The maximum number of URLs of replaced services that a recovery saves for polling. Otherwise, each recovery would grow the list. */
const MAX_REPLACED = 32;

interface Backup {
  readonly reducers: Reducers;
  /** When the backup was made; milliseconds since 1970. */
  readonly created: number;
  /** The URLs of the former service that the caller knows, besides {@link formerUrls}. */
  readonly urls: readonly string[];
  /** Milliseconds since 1970. */
  readonly now: number;
}

/**
 * Makes the stopped service in a data folder the successor of the service that wrote a backup.
 *
 * Ranks are times, so the later of two recoveries from one backup wins. Even with a wrong clock, a successor outranks every service that
 * the backup or the folder knows.
 *
 * @throws PoolError `data_io`, and as {@link readSuccession}
 */
export async function makeSuccessor(dir: string, { reducers, created, urls, now }: Backup): Promise<void> {
  const { own, successor } = readSuccession(dir);
  const [stored] = eventsOf<ServiceRecovered>(reducers, 'service_recovered');
  const rank = Math.max(now, created + 1, ...[stored, own, successor].map((known) => (known?.rank ?? 0) + 1));
  const given = urls.filter((url) => url.startsWith('https://')).map((url) => new URL(url).origin);
  const replaced = [...new Set([...reachedUrls(reducers), ...given, ...(stored?.replaced ?? [])])];
  await writeSuccession(dir, {
    own: { recovered_at: rank, rank, replaced: replaced.slice(0, MAX_REPLACED) },
    candidates: [],
  });
}

/** Returns the URLs at which the remote hosts of a backup last reached its service. */
export function formerUrls(reducers: Reducers): string[] {
  return [...new Set(reachedUrls(reducers))].filter((url) => !isLoopbackUrl(url));
}

function reachedUrls(reducers: Reducers): string[] {
  return eventsOf<HostReported>(reducers, 'host_reported').flatMap(({ connection }) => connection?.to ?? []);
}

function eventsOf<Event extends DomainEvent>(reducers: Reducers, type: Event['type']): Event[] {
  const found: Event[] = [];
  for (const event of reducers.snapshot().events) if (event.type === type) found.push(event as Event);
  return found;
}
