import type { Provider, ProviderTypeHelp } from '../../../client/client.ts';
import { minuteOf } from '../../views/allocation.ts';
import type { Command } from '../../command.ts';
import { defined, type Input, missingInputError, flagError } from '../../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../../actions/remove.ts';
import type { ListLayout } from '../../output/table.ts';
import { ApiError } from '../../../client/errors.ts';
import { keptFacts, mergingOf, ONLY_GIVEN_FLAG } from '../../flags/lists.ts';
import { listing } from '../../listing.ts';

const timeColumn = (name: string, head: string, rank: number, read: (provider: Provider) => string | null) => ({
  name,
  head,
  rank,
  cell: (provider: Provider) => minuteOf(read(provider)),
  exact: (provider: Provider) => read(provider) ?? '',
});

const PROVIDERS: ListLayout<Provider> = {
  none: 'No providers found.',
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    { name: 'type', head: 'Type', rank: 2, cell: ({ type }) => type },
    { name: 'accounts', head: 'Accounts', rank: 6, right: true, cell: ({ accounts }) => String(accounts.length) },
    { name: 'resources', head: 'Resources', rank: 4, right: true, cell: ({ resources }) => String(resources) },
    { name: 'status', head: 'Last sync', rank: 2, cell: ({ sync_state }) => sync_state.last?.status ?? 'none' },
    timeColumn('last_success_at', 'Last success', 5, ({ sync_state }) => sync_state.last_success_at),
    timeColumn('next_at', 'Next', 7, ({ sync_state }) => sync_state.next_at),
    {
      name: 'problem',
      head: 'Problem',
      rank: 3,
      shrinksTo: 16,
      cell: ({ sync_state }) => sync_state.last?.problems[0]?.message ?? '',
    },
  ],
};

export const providerAdd: Command = {
  words: 'provider add',
  aliases: ['provider set'],
  group: 'Discovery',
  operand: '<name>',
  help: 'Add a cloud or hypervisor to discover, or change its settings',
  flags: [
    { name: 'type', kind: 'text', help: 'Provider type; see ippool provider types' },
    {
      name: 'set',
      kind: 'list',
      help: 'Provider setting as NAME=VALUE, or NAME- to remove it; repeat the flag for more',
    },
    { name: 'every', kind: 'text', help: 'Time between syncs, such as 1h; 0: on request only', fallback: '15m' },
    {
      name: 'reclaim',
      kind: 'list',
      help: 'Release the addresses of VMs on these hosts that the provider no longer lists; replaces the list, and none clears it',
    },
    { name: 'grace', kind: 'text', help: 'With --reclaim: how long a VM must have been missing', fallback: '10m' },
    ONLY_GIVEN_FLAG,
  ],
  examples: ['provider add lab --type fake --set subnets=5 --every 1h'],
  run: async ({ input, out, client }) => {
    const { operand: name = '' } = input;
    const texts = [input.flags.set ?? []].flat().map(String);
    const removed = texts.flatMap((text) => /^([^=]+)-$/.exec(text)?.[1] ?? []);
    const settings = parseSettings(texts.filter((text) => !/^[^=]+-$/.test(text)));
    const changes = { ...Object.fromEntries(removed.map((each) => [each, null])), ...settings };

    const hosts = input.clearableList('reclaim');
    const grace_seconds = input.seconds('grace');
    const idleGrace = flagError('grace', 'has no effect without --reclaim');
    if (hosts?.length === 0 && grace_seconds !== undefined) throw idleGrace;
    const reclaim = (hosts ?? grace_seconds) === undefined ? undefined : defined({ hosts, grace_seconds });

    const request = defined({
      name,
      type: input.text('type'),
      settings: changes,
      interval_seconds: input.seconds('every'),
      reclaim: hosts?.length === 0 ? null : reclaim,
    });
    const { providers } = await client();
    const provider = await providers.set(request, mergingOf(input)).catch((error: unknown) => {
      const field = error instanceof ApiError ? error.details.field : undefined;
      if (field === 'type' && !request.type) {
        throw missingInputError('the provider type', 'provider add lab --type fake');
      }
      throw field === 'reclaim.hosts' && !hosts ? idleGrace : error;
    });

    const { interval_seconds: seconds } = provider;
    await out.value(provider, `Provider ${provider.name} set up successfully`, [
      ['Type', provider.type],
      ['Syncs', seconds === 0 ? 'on request' : `every ${seconds} s`],
      ...keptFacts(provider.settings, changes),
      ['Reclaims on', provider.reclaim?.hosts.join(', ')],
    ]);
    return 0;
  },
};

/** Reads the --set flags. Unlike most lists, they are not split at commas, because a value such as `regions` may contain commas. */
export function readSetFlags({ flags }: Input): Record<string, string> {
  return parseSettings([flags.set ?? []].flat().map(String));
}

function parseSettings(texts: readonly string[]): Record<string, string> {
  const pairs = texts.map((text) => {
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    if (name === undefined) throw flagError('set', 'must be NAME=VALUE, such as subnets=5');
    return [name, value] as const;
  });
  return Object.fromEntries(pairs);
}

export const providerList: Command = {
  words: 'provider list',
  aliases: ['provider ls', 'providers'],
  group: 'Discovery',
  help: 'List providers and the result of their last sync',
  ...listing(PROVIDERS, (client) => client.providers.list()),
};

export const providerTypes: Command = {
  words: 'provider types',
  group: 'Discovery',
  help: 'List the provider types and their settings',
  flags: [],
  missingFolder: 'empty',
  run: async ({ out, client }) => {
    const types = await (await client()).providers.types();
    await (out.isJson ? out.json(types) : out.line(types.flatMap(linesOf).join('\n')));
    return 0;
  },
};

function linesOf({ name, settings }: ProviderTypeHelp): string[] {
  const width = Math.max(0, ...Object.keys(settings).map(({ length }) => length));
  return [name, ...Object.entries(settings).map(([setting, help]) => `  ${setting.padEnd(width)}  ${help}`)];
}

export const providerTest: Command = {
  words: 'provider test',
  group: 'Discovery',
  operand: '<name>',
  help: "Test a provider's settings and credentials; exit code 1 if they fail",
  flags: [],
  examples: ['provider test lab'],
  run: async ({ input, out, client }) => {
    const name = input.operand ?? '';
    const result = await (await client()).providers.test(name);
    await out.value(result, `Provider ${name} ${result.ok ? 'responds' : 'has failed'}`, [
      ['ippool is', result.identity ?? undefined],
      ['Problem', result.problem?.message],
      ['Reads', result.capabilities.join(', ')],
    ]);
    return result.ok ? 0 : 1;
  },
};

export const providerRemove: Command = {
  words: 'provider remove',
  aliases: ['provider rm', 'provider delete'],
  group: 'Discovery',
  operand: '<name>...',
  help: 'Remove providers and everything that they have reported',
  flags: [IGNORE_FLAG],
  examples: ['provider remove lab'],
  run: async (context) => {
    const { providers } = await context.client();
    return removeEach(context, ['Provider', 'deleted'], () =>
      Promise.resolve(context.input.operands.map((name) => ({ name, remove: () => providers.remove(name) }))),
    );
  },
};
