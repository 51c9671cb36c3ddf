import { setTimeout as sleep } from 'node:timers/promises';
import { shellWord } from '../../base/shell-quote.ts';
import type { AuditEntry, AuditFilter, Client } from '../../client/client.ts';
import { secondOf } from '../views/allocation.ts';
import { type Command, VRF_FLAG } from '../command.ts';
import { listNewest } from '../output/default-limit.ts';
import { formatDetails, newIn } from '../output/details.ts';
import { flagError } from '../parse/input.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { messageCells } from '../views/network-columns.ts';

/** go-ipam's names for network_added and network_removed, which the service also accepts. */
const GO_IPAM_ACTIONS = ['network_created', 'network_deleted'] as const;
/** The default number of past entries that --follow shows first. */
const DEFAULT_FOLLOWED = 10;
const MAX_ENTRIES = 1_000_000;
const POLL_MS = 1000;
/** How far back each poll reaches before the last entry, because the nodes of a cluster may write timestamps out of order. */
const OVERLAP_MS = 60_000;

const ENTRIES: ListLayout<AuditEntry> = {
  none: 'Nothing found.',
  nameOf: ({ id }) => id,
  columns: [
    {
      name: 'timestamp',
      head: 'Time',
      rank: 2,
      cell: ({ timestamp }) => secondOf(timestamp),
      exact: ({ timestamp }) => timestamp,
    },
    { name: 'action', head: 'Action', rank: 1, cell: ({ action }) => action },
    { name: 'resource', head: 'Resource', rank: 1, shrinksTo: 15, ...messageCells(({ resource }) => resource) },
    { name: 'user', head: 'User', rank: 3, shrinksTo: 12, cell: ({ user }) => user },
    { name: 'id', head: 'ID', rank: 5, cell: ({ id }) => id },
    {
      name: 'details',
      head: 'Details',
      rank: 4,
      shrinksTo: 24,
      cell: (entry) => formatDetails(newIn(detailsOf(entry), entry.resource)),
      named: (entry, names) => {
        const { network, ...rest } = newIn(detailsOf(entry), entry.resource);
        return formatDetails({ ...rest, network: typeof network === 'string' ? names.inMessage(network) : network });
      },
      exact: (entry) => formatDetails(detailsOf(entry)),
    },
  ],
};

/** Leaves out the list of changed settings, because scripts parse the details column. Only the JSON output has that list. */
function detailsOf({ action, details }: AuditEntry): AuditEntry['details'] {
  return action === 'network_updated' || action === 'container_updated' ? { ...details, changed: undefined } : details;
}

export const audit: Command = {
  words: 'audit',
  group: 'Service',
  help: 'Show who changed what and when, newest first',
  flags: [
    { name: 'since', kind: 'text', help: 'Only from this time on: RFC 3339, a date, or 12h for 12 hours ago' },
    { name: 'until', kind: 'text', help: 'Only up to this time, written like --since' },
    { name: 'user', kind: 'text', help: 'Only changes that this user or token made' },
    { name: 'action', kind: 'text', help: 'Only this action, such as ip_allocated, ip_released, network_added' },
    { name: 'resource', kind: 'text', help: 'Only changes to this address or network' },
    VRF_FLAG,
    { name: 'follow', short: 'f', kind: 'switch', help: 'Show the latest entries, then new ones as they arrive' },
    ...viewFlags(ENTRIES.columns).filter(({ name }) => name !== 'watch'),
  ],
  examples: [
    'audit -l 20',
    'audit --action ip_released --since 2026-01-27',
    'audit --user ada --since 12h',
    'audit -f',
  ],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const limit = input.whole('limit', 1, MAX_ENTRIES);
    const { EVENT_TYPES } = await import('../../api/schemas/events.ts');
    const filter = {
      since: input.time('since', 'past'),
      until: input.time('until', 'past'),
      user: input.text('user'),
      action: input.oneOf('action', [...EVENT_TYPES, ...GO_IPAM_ACTIONS]),
      resource: input.text('resource'),
      vrf: input.text('vrf'),
    };
    if (input.on('follow') && filter.until !== undefined) throw flagError('until', 'cannot be combined with --follow');

    const actor = input.text('actor');
    if (actor !== undefined && filter.user === undefined) {
      out.warn(
        `--actor names the caller and filters nothing: for the changes of that user, add --user ${shellWord(actor)}`,
      );
    }

    const service = await client();
    if (!input.on('follow')) {
      await listNewest(out, ENTRIES, limit, (count) => service.audit({ ...filter, limit: count }));
      return 0;
    }

    const first = await entriesAfter(undefined, service, { ...filter, limit: limit ?? DEFAULT_FOLLOWED });
    const entries = follow(first, service, filter);
    if (out.isJson) for await (const entry of entries) await out.line(JSON.stringify(entry));
    else await out.stream(entries, ENTRIES, Math.max(1, first.length));
    return 0;
  },
};

/** Yields the given entries, oldest first, and then polls for new ones forever. */
async function* follow(first: readonly AuditEntry[], client: Client, filter: AuditFilter): AsyncGenerator<AuditEntry> {
  let last: AuditEntry | undefined;
  for (let entries = first; ; entries = await entriesAfter(last, client, filter)) {
    yield* entries;
    last = entries.at(-1) ?? last;
    await sleep(POLL_MS);
  }
}

/** Returns the entries that are newer than `last`, oldest first. */
async function entriesAfter(last: AuditEntry | undefined, client: Client, filter: AuditFilter): Promise<AuditEntry[]> {
  const since = last && new Date(Date.parse(last.timestamp) - OVERLAP_MS).toISOString();
  const entries: AuditEntry[] = [];
  for await (const entry of client.audit({
    limit: MAX_ENTRIES,
    ...filter,
    ...(since === undefined ? {} : { since }),
  })) {
    if (entry.id === last?.id) break;
    entries.push(entry);
  }
  return entries.reverse();
}
