import type { ReconcileResponse } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { PoolError } from '../../base/errors.ts';
import { plural } from '../../base/plural.ts';
import { incompleteListMessage } from '../advice/advice.ts';
import { formatOwner } from '../views/allocation.ts';
import { type Command, NETWORK_FLAG, VRF_FLAG } from '../command.ts';
import { readLiveVms } from '../input/live-file.ts';
import { defined, flagError } from '../parse/input.ts';
import type { ListLayout } from '../output/table.ts';
import { viewFlags } from '../output/view.ts';
import { VM_WIDTH } from '../views/short-list.ts';

type Missing = ReconcileResponse['missing'][number];

const NO_LIST =
  'Specify the file that lists the existing VMs, for example: ippool reconcile --live vms.txt --host HOST. To see the leaks that earlier runs have found, run: ippool list --missing';

const MISSING: ListLayout<Missing> = {
  none: 'No VM is missing.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'ip', head: 'IP', rank: 1, cell: ({ ip }) => ip },
    { name: 'vm_id', head: 'VM', rank: 2, shrinksTo: VM_WIDTH, cell: formatOwner, exact: ({ vm_id }) => vm_id },
    {
      name: 'network_id',
      head: 'Network',
      rank: 5,
      cell: ({ network_id }) => network_id,
      named: (row, names) => names.describe(row.network_id),
    },
    { name: 'missing_since', head: 'Missing since', rank: 4, cell: ({ missing_since }) => missing_since },
    {
      name: 'released',
      head: 'State',
      rank: 3,
      cell: stateOf,
      color: (row) => (row.released ? 'dim' : row.due ? 'red' : 'yellow'),
    },
    { name: 'id', head: 'ID', rank: 6, cell: ({ id }) => id },
  ],
};

export const reconcile: Command = {
  words: 'reconcile',
  group: 'Addresses',
  help: 'Mark the leaked addresses of VMs that no longer exist, and release them with --apply',
  flags: [
    {
      name: 'live',
      kind: 'text',
      completes: 'file',
      help: 'File with the ID (not the name) of every existing VM, one per line, or its allocations as JSON; - for standard input',
    },
    { name: 'host', kind: 'text', help: 'Only VMs of this host; use it if the list has the VMs of one host' },
    {
      name: 'complete',
      kind: 'switch',
      help: 'With --host: the list has all of your VMs, however few; skips those of an agent',
    },
    { name: 'empty', kind: 'switch', help: 'With --host: accept an empty list, as after a reboot' },
    NETWORK_FLAG,
    VRF_FLAG,
    { name: 'vm-prefix', kind: 'text', help: 'Only VMs whose ID starts with this text' },
    { name: 'tag', short: 't', kind: 'text', help: 'Only allocations with this tag' },
    { name: 'grace', kind: 'text', help: 'How long a VM must be missing: seconds, 90m, 12h (default 600)' },
    { name: 'apply', kind: 'switch', help: 'Release the allocations whose grace period is over' },
    { name: 'force', kind: 'switch', help: 'Accept a list that is empty, lacks most VMs, or lacks a whole host' },
    ...viewFlags(MISSING.columns).filter(({ name }) => name !== 'watch'),
  ],
  afterLostAnswer: 'repeat the command with a fresh list, because a second run releases what the first has marked',
  flagGroups: { Filters: ['network', 'vrf', 'vm-prefix', 'tag'] },
  examples: [
    'reconcile --live vms.txt --host hv7',
    'reconcile --live vms.txt --host hv7 --apply',
    'reconcile --live - --host hv7 --complete --apply',
  ],
  run: async (context) => {
    const { input, out, client } = context;
    const file = input.text('live');
    if (file === undefined) throw new PoolError('usage', NO_LIST);
    for (const flag of ['complete', 'empty']) {
      if (input.on(flag) && input.text('host') === undefined) throw flagError(flag, 'needs --host');
    }

    const isComplete = input.on('complete');
    const live = readLiveVms(file);
    if (!isComplete && live.some((entry) => typeof entry !== 'string')) {
      throw flagError('live', 'has addresses, which need --host and --complete');
    }

    const scope = defined({ vm_id_prefix: input.text('vm-prefix'), tag: input.text('tag') });
    const request = {
      live,
      dry_run: !input.on('apply'),
      force: input.on('force'),
      ...defined({ host: input.text('host'), allow_empty: input.on('empty') ? true : undefined }),
      ...(isComplete && { complete: true }),
      ...defined({ network: input.text('network'), vrf: input.text('vrf'), grace_seconds: input.seconds('grace') }),
      ...(Object.keys(scope).length === 0 ? {} : { scope }),
    };

    const note = (findings: Partial<ReconcileResponse>) => {
      if (out.isJson) return;
      for (const text of describeFindings(findings, request.dry_run)) out.note(text);
    };
    const response = await (await client()).reconcile(request).catch((error: unknown) => {
      // The entries of a refused list have still had their effect.
      if (error instanceof ApiError && error.code === 'unsafe_reconcile') {
        note({ ...error.details, without_address: [] });
      }
      throw error;
    });

    if (out.isJson) await out.json(response);
    else await out.list(response.missing, MISSING);
    if (out.isTable) {
      await out.line(`${response.checked} checked, ${response.missing.length} missing, ${response.released} released`);
    }
    const code = response.conflicts?.length || response.not_restored?.length ? 1 : 0;
    if (out.isJson) return code;

    const { checked, missing, unsafe, without_host = 0, skipped = 0, unlisted_hosts } = response;
    if (without_host > 0) out.note(`Skipped ${plural(without_host, 'allocation')} without a host.`);
    if (skipped > 0) out.note(`Skipped ${plural(skipped, 'allocation')} of an agent, vm-run.sh, CNI, or OVN.`);
    note(response);
    if (unsafe !== undefined) {
      const list = {
        missing: missing.length,
        checked,
        isEmptyHost: input.text('host') !== undefined && request.live.length === 0,
        hasOtherHosts: unlisted_hosts !== undefined,
      };
      out.note(`Nothing was recorded. ${isComplete ? unsafe : incompleteListMessage(list)}`);
    }
    return code;
  },
};

function describeFindings(findings: Partial<ReconcileResponse>, isDryRun: boolean): string[] {
  const { restored = [], not_restored = [], conflicts = [], without_address = [] } = findings;
  const { moved = [], spared = [], totals } = findings;
  const omitted = totals
    ? totals.not_restored + totals.conflicts + totals.spared - [not_restored, conflicts, spared].flat().length
    : 0;
  const verb = isDryRun ? 'With --apply, this brings back' : 'Brought back';

  return [
    ...restored.map(({ vm_id, ip }) => `${verb} ${ip} for ${vm_id}.`),
    ...moved.map(
      ({ vm_id, ip }) => `${isDryRun ? 'With --apply, this moves' : 'Moved'} ${ip} of ${vm_id} to this host.`,
    ),
    ...spared.map(({ vm_id, ip }) => `Kept ${ip} of ${vm_id}, which may be in use on another host.`),
    ...not_restored.map(({ vm_id, ip, reason }) => `Cannot bring back ${ip} for ${vm_id}: ${reason}`),
    ...conflicts.map(({ problem, remedy }) => `Address conflict: ${problem}. ${remedy}`),
    ...(omitted > 0 ? [`Not shown: ${omitted} more.`] : []),
    ...(without_address.length > 0 ? [`Listed without an address in ippool: ${without_address.join(', ')}`] : []),
  ];
}

function stateOf({ released, due }: Missing): string {
  return released ? 'released' : due ? 'due' : 'waiting';
}
