import type { Resource, ResourceKind } from '../../../features/observed/resource.ts';
import type { Command } from '../../command.ts';
import { choicesOf, MAP_FLAG } from '../../exchange/read-flags.ts';
import { EXIT_REFUSED } from '../../exit.ts';
import type { Warn } from '../../../base/input/file-error.ts';
import { type Input, missingInputError, flagError } from '../../parse/input.ts';
import { readSetFlags } from './provider.ts';
import { describeSyncChanges } from './sync.ts';

interface Reading {
  readonly listings: readonly {
    readonly kind: ResourceKind;
    readonly isComplete: boolean;
    readonly resources: readonly Resource[];
  }[];
  readonly problems: readonly string[];
}

export const observe: Command = {
  words: 'observe',
  group: 'Discovery',
  operand: '[file]...',
  operandCompletes: 'file',
  help: 'Report DHCP leases, phpIPAM exports, or a provider that the service cannot reach',
  flags: [
    { name: 'name', kind: 'text', help: 'Provider name to report under, such as the name of this host' },
    { name: 'type', kind: 'text', help: 'Read a provider of this type from this host, instead of files' },
    { name: 'set', kind: 'list', help: 'Provider setting as NAME=VALUE; repeat the flag for more' },
    { name: 'secrets', kind: 'text', completes: 'folder', help: 'Folder with the secrets that the settings refer to' },
    MAP_FLAG,
    { name: 'partial', kind: 'switch', help: 'The report is incomplete: do not mark missing resources as stale' },
    { name: 'dry-run', kind: 'switch', help: 'Print the request as JSON, and send nothing' },
  ],
  examples: ['observe --name dhcp1 /var/lib/misc/dnsmasq.leases', 'observe --name kvm7 --type libvirt'],
  run: async ({ input, out, env, client }) => {
    const provider = input.text('name');
    if (provider === undefined) {
      throw missingInputError('the provider with --name', 'observe --name kvm7 --type libvirt');
    }

    const type = input.text('type');
    const { listings, problems } = await (type === undefined
      ? fromFiles(input, (text) => out.warn(text))
      : fromProvider(provider, type, input, env));
    const request = {
      provider,
      listings: listings.map(({ isComplete, ...listing }) => ({
        ...listing,
        complete: isComplete && !input.on('partial'),
      })),
    };
    for (const problem of problems) out.warn(problem);

    if (input.on('dry-run')) {
      await out.json(request);
    } else {
      const sync = await (await client()).discovery.push(request);
      await out.value(sync, `Sync ${sync.sync} of ${provider} (${sync.status})`, [
        ['Resources', String(listings.reduce((sum, { resources }) => sum + resources.length, 0))],
        ['Changes', describeSyncChanges(sync)],
      ]);
    }
    return problems.length === 0 ? 0 : EXIT_REFUSED;
  },
};

async function fromFiles(input: Input, warn: Warn): Promise<Reading> {
  const stray = ['set', 'secrets'].find((name) => input.flags[name] !== undefined);
  if (stray !== undefined) throw flagError(stray, 'has no effect without --type');
  if (input.operands.length === 0) throw missingInputError('files or a --type', 'observe --name dhcp1 dnsmasq.leases');
  const { readFiles } = await import('../../observe/files.ts');
  const { columns } = choicesOf(input);
  const { kinds, resources, isPartial = false } = await readFiles(input.operands, Date.now(), { columns, warn });
  const listings = kinds.map((kind) => ({
    kind,
    isComplete: !isPartial,
    resources: resources.filter((each) => each.kind === kind),
  }));
  return { listings, problems: [] };
}

async function fromProvider(name: string, type: string, input: Input, env: NodeJS.ProcessEnv): Promise<Reading> {
  if (input.operands.length > 0) {
    throw flagError('type', 'cannot be combined with files: report them separately, with another --name');
  }
  if (input.flags.map !== undefined) throw flagError('map', 'has no effect with --type');
  const { readProvider } = await import('../../../server/wiring/local-provider.ts');
  return readProvider(name, type, readSetFlags(input), { secrets: input.text('secrets'), environment: env });
}
