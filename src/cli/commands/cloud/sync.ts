import { setTimeout as sleep } from 'node:timers/promises';
import type { Client, Sync } from '../../../client/client.ts';
import { PoolError } from '../../../base/errors.ts';
import { minuteOf } from '../../views/allocation.ts';
import type { Command } from '../../command.ts';
import type { Output } from '../../output/output.ts';
import { type Progress, startProgress } from '../../output/progress.ts';
import type { ListLayout } from '../../output/table.ts';
import { viewFlags } from '../../output/view.ts';

/** The first delay between two polls of a sync's status. */
const FIRST_POLL_MS = 50;
/** The delay doubles with each poll, up to this limit. */
const POLL_INTERVAL_MS = 1000;

const SYNCS: ListLayout<Sync> = {
  none: 'There was no sync yet.',
  nameOf: ({ sync }) => String(sync),
  columns: [
    { name: 'sync', head: 'Sync', rank: 1, right: true, cell: ({ sync }) => String(sync) },
    {
      name: 'began_at',
      head: 'Began',
      rank: 2,
      cell: ({ began_at }) => minuteOf(began_at),
      exact: ({ began_at }) => began_at,
    },
    { name: 'status', head: 'Status', rank: 1, cell: ({ status }) => status },
    {
      name: 'listed',
      head: 'Listed',
      rank: 4,
      right: true,
      cell: ({ counts }) => `${counts.listed}/${counts.listings}`,
    },
    { name: 'changes', head: 'Changes', rank: 3, cell: describeSyncChanges },
    { name: 'problem', head: 'Problem', rank: 3, shrinksTo: 16, cell: ({ problems }) => problems[0]?.message ?? '' },
    { name: 'requested_by', head: 'By', rank: 5, cell: ({ requested_by }) => requested_by },
  ],
};

export const providerSync: Command = {
  words: 'provider sync',
  group: 'Discovery',
  operand: '<name>',
  help: 'Sync a provider now; exit code 1 if the sync is incomplete',
  flags: [{ name: 'detach', kind: 'switch', help: 'Do not wait for the sync to finish' }],
  examples: ['provider sync lab'],
  run: async ({ input, out, client }) => {
    const { providers } = await client();
    const begun = await providers.sync(input.operand ?? '');
    const sync = input.on('detach') ? begun : await endOf(providers, begun, out);
    const { status, counts, problems } = sync;
    await out.value(sync, `Sync ${sync.sync} of ${sync.provider} (${status})`, [
      ['Listings', `${counts.listed} of ${counts.listings}`],
      ['Changes', describeSyncChanges(sync)],
      ...problems.map(({ account, region, kind, message }) => {
        const place = [account, region, kind].filter(Boolean).join(' ');
        return ['Problem', place === '' ? message : `${place}: ${message}`] as const;
      }),
    ]);
    return status === 'succeeded' || status === 'running' ? 0 : 1;
  },
};

/** Waits for the end of a sync, and shows its progress. */
async function endOf(providers: Client['providers'], begun: Sync, out: Output): Promise<Sync> {
  let sync = begun;
  let shown = 0;
  let progress: Progress | undefined;
  try {
    for (let ms: number = FIRST_POLL_MS; sync.status === 'running'; ms = Math.min(2 * ms, POLL_INTERVAL_MS)) {
      const { listings, listed } = sync.counts;
      if (listings > 0) progress ??= await startProgress(out.stderr, listings, 'Reading');
      progress?.advance(listed - shown);
      shown = listed;
      await sleep(ms);
      const syncs = await providers.syncs(begun.provider);
      const found = syncs.find((each) => each.sync === begun.sync);
      if (!found) {
        throw new PoolError('provider_conflict', `Sync ${begun.sync} no longer exists: see ippool provider syncs`);
      }
      sync = found;
    }
    return sync;
  } finally {
    progress?.stop();
  }
}

/** Describes the changes of a sync, such as `2 new, 1 stale`. */
export function describeSyncChanges({ counts: { created, updated, stale, reclaimed } }: Sync): string {
  const counts = Object.entries({ new: created, changed: updated, stale, reclaimed }).filter(([, count]) => count > 0);
  return counts.map(([what, count]) => `${count} ${what}`).join(', ') || 'none';
}

export const providerSyncs: Command = {
  words: 'provider syncs',
  group: 'Discovery',
  operand: '<name>',
  help: 'List the recent syncs of a provider',
  flags: viewFlags(SYNCS.columns),
  examples: ['provider syncs lab'],
  run: async ({ input, out, client }) => {
    await out.list(await (await client()).providers.syncs(input.operand ?? ''), SYNCS);
    return 0;
  },
};

export const providerCancel: Command = {
  words: 'provider cancel',
  group: 'Discovery',
  operand: '<name>',
  help: 'Cancel the running sync, keeping its results so far',
  flags: [],
  examples: ['provider cancel lab'],
  run: async ({ input, out, client }) => {
    const provider = await (await client()).providers.cancel(input.operand ?? '');
    await out.value(provider, `No sync of ${provider.name} is running any more`);
    return 0;
  },
};
