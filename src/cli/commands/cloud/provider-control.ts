import type { Freeze } from '../../../client/client.ts';
import { minuteOf } from '../../views/allocation.ts';
import type { Command } from '../../command.ts';
import { defined, type Input, flagError } from '../../parse/input.ts';
import type { ListLayout } from '../../output/table.ts';
import { listing } from '../../listing.ts';

const FREEZES: ListLayout<Freeze> = {
  none: 'No provider is frozen.',
  nameOf: ({ provider }) => provider ?? 'all',
  columns: [
    { name: 'provider', head: 'Frozen', rank: 1, cell: ({ provider }) => provider ?? '(all)' },
    { name: 'by', head: 'By', rank: 2, cell: ({ by }) => by },
    { name: 'at', head: 'Since', rank: 4, cell: ({ at }) => minuteOf(at), exact: ({ at }) => at },
    { name: 'running', head: 'Half way', rank: 3, shrinksTo: 13, cell: ({ running }) => running.join(', ') },
    { name: 'reason', head: 'Reason', rank: 3, shrinksTo: 16, cell: ({ reason }) => reason ?? '' },
  ],
};

export const providerFreeze: Command = {
  words: 'provider freeze',
  group: 'Discovery',
  operand: '[name]',
  help: 'Immediately stop all changes to one provider, or to all',
  flags: [{ name: 'reason', kind: 'text', help: 'Reason, shown on the proposals that have to wait' }],
  examples: ['provider freeze', 'provider freeze aws --reason incident-4711'],
  run: async ({ input, out, client }) => {
    const request = defined({ provider: input.operand, reason: input.text('reason') });
    await out.list(await (await client()).providers.freeze(request), FREEZES);
    return 0;
  },
};

export const providerUnfreeze: Command = {
  words: 'provider unfreeze',
  group: 'Discovery',
  operand: '[name]',
  help: 'Allow changes to one provider, or to all, again',
  flags: [],
  examples: ['provider unfreeze', 'provider unfreeze aws'],
  run: async ({ input, out, client }) => {
    await out.list(await (await client()).providers.unfreeze(input.operand), FREEZES);
    return 0;
  },
};

export const providerFreezes: Command = {
  words: 'provider freezes',
  group: 'Discovery',
  help: 'List frozen providers and the reasons',
  ...listing(FREEZES, (client) => client.providers.freezes()),
};

export const providerLimits: Command = {
  words: 'provider limits',
  group: 'Discovery',
  operand: '<name>',
  help: 'Show or set how often, and when, a provider may be changed',
  flags: [
    { name: 'per-hour', kind: 'text', help: 'Maximum number of proposals started in any hour: 1 to 1000' },
    { name: 'quiet-hours', kind: 'text', help: 'Hours in which no proposal starts, such as 22:00-06:00, or none' },
    { name: 'time-zone', kind: 'text', help: 'Time zone of the quiet hours, such as Europe/Berlin', fallback: 'UTC' },
  ],
  examples: ['provider limits aws --per-hour 20 --quiet-hours 22:00-06:00 --time-zone Europe/Berlin'],
  run: async ({ input, out, client }) => {
    const name = input.operand ?? '';
    const change = defined({ changes_per_hour: input.whole('per-hour', 1, 1000), quiet_hours: quietHoursOf(input) });
    const { providers } = await client();
    const isRead = Object.keys(change).length === 0;
    const limits = await (isRead ? providers.limits(name) : providers.setLimits(name, change, { merge: true }));

    const { quiet_hours: hours } = limits;
    await out.value(limits, `Limits of provider ${name}`, [
      ['Changes per hour', String(limits.changes_per_hour)],
      ['In the last hour', String(limits.changes_last_hour)],
      ['Quiet hours', hours ? `${hours.from}-${hours.to} ${hours.time_zone}` : 'none'],
    ]);
    return 0;
  },
};

/** Reads --quiet-hours. Returns null for `none`, which clears them, and undefined without the flag, which leaves them unchanged. */
function quietHoursOf(input: Input): { from: string; to: string; time_zone?: string } | null | undefined {
  const text = input.text('quiet-hours');
  const zone = input.text('time-zone');
  if (text === undefined || text === 'none') {
    if (zone !== undefined) throw flagError('time-zone', 'has no effect without a time in --quiet-hours');
    return text === undefined ? undefined : null;
  }
  const [, from, to] = /^(\d\d:\d\d)-(\d\d:\d\d)$/.exec(text) ?? [];
  if (from === undefined || to === undefined) {
    throw flagError('quiet-hours', 'must be a range such as 22:00-06:00, or none');
  }
  return { from, to, ...defined({ time_zone: zone }) };
}
