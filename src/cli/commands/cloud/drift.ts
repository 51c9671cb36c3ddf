import { shellWord } from '../../../base/shell-quote.ts';
import { DRIFT_KIND_WORDS, DRIFT_SEVERITIES, DRIFT_STATUSES, shownTagsOf } from '../../../api/wording/drift-words.ts';
import type { Drift } from '../../../client/client.ts';
import { plural } from '../../../base/plural.ts';
import { remedyText } from '../../../base/remedy.ts';
import type { Command } from '../../command.ts';
import { DRIFT_FILTER_FLAGS, driftFilterOf } from '../../flags/drift-filter.ts';
import { missingInputError } from '../../parse/input.ts';
import type { Color, ListLayout } from '../../output/table.ts';
import { viewFlags } from '../../output/view.ts';
import { messageCells } from '../../views/network-columns.ts';

const COLORS: Readonly<Record<Drift['severity'], Color>> = { critical: 'red', warning: 'yellow', info: 'dim' };

const DRIFTS: ListLayout<Drift> = {
  none: 'No drift found.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'id', head: 'ID', rank: 3, cell: ({ id }) => id },
    {
      name: 'severity',
      head: 'Severity',
      rank: 2,
      cell: ({ severity, ignored }) => (ignored ? 'ignored' : severity),
      exact: ({ severity }) => severity,
      color: ({ severity, ignored }) => (ignored ? 'dim' : COLORS[severity]),
    },
    { name: 'kind', head: 'Kind', rank: 5, cell: ({ kind }) => kind },
    { name: 'vrf', head: 'VRF', rank: 6, shrinksTo: 12, cell: ({ vrf }) => vrf },
    {
      name: 'problem',
      head: 'Problem',
      rank: 1,
      shrinksTo: 40,
      wraps: true,
      ...messageCells(({ problem }) => problem),
    },
    { name: 'remedies', head: 'Remedies', rank: 4, cell: ({ remedies }) => remedies.join(', ') },
  ],
};

interface Side {
  readonly fact: string;
  readonly observed: string;
  readonly planned: string;
}

const SIDES: ListLayout<Side> = {
  none: '',
  nameOf: ({ fact }) => fact,
  columns: [
    { name: 'fact', head: '', rank: 1, cell: ({ fact }) => fact },
    { name: 'observed', head: 'Observed', rank: 2, shrinksTo: 20, cell: ({ observed }) => observed },
    { name: 'planned', head: 'Planned', rank: 3, shrinksTo: 20, cell: ({ planned }) => planned },
  ],
};

const driftList: Command = {
  words: 'drift list',
  aliases: ['drift ls'],
  group: 'Discovery',
  help: 'List the differences between providers and ippool; exit code 1 if there are any',
  flags: [
    {
      name: 'severity',
      kind: 'text',
      choices: DRIFT_SEVERITIES,
      help: 'Minimum severity to show and to fail on (default: warning)',
    },
    { name: 'status', kind: 'text', choices: DRIFT_STATUSES, help: 'open (default), ignored, or all' },
    ...DRIFT_FILTER_FLAGS,
    ...viewFlags(DRIFTS.columns),
  ],
  examples: ['drift list', 'drift list --provider aws --severity critical', 'drift list --kind unlinked -o name'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const filter = driftFilterOf(input);
    const isBrief = (input.text('severity') ?? filter.kind) === undefined;
    const least = input.oneOf('severity', DRIFT_SEVERITIES) ?? (isBrief ? 'warning' : 'info');
    const severity = DRIFT_SEVERITIES.slice(0, DRIFT_SEVERITIES.indexOf(least) + 1).join();
    const status = input.oneOf('status', DRIFT_STATUSES);
    const { drift } = await client();
    let open = 0;
    async function* counted() {
      for await (const each of drift.list({ ...filter, severity }, status)) {
        if (!each.ignored) open++;
        yield each;
      }
    }
    await out.list(counted(), DRIFTS);
    const notes = out.isTable && isBrief ? (await drift.summary(filter)).by_severity.info : 0;
    if (notes > 0) await out.line(`Use --severity info to see ${plural(notes, 'note')}.`);
    return open === 0 ? 0 : 1;
  },
};

const driftSummary: Command = {
  words: 'drift summary',
  group: 'Discovery',
  help: 'Count drift by severity and by kind',
  flags: DRIFT_FILTER_FLAGS,
  examples: ['drift summary --provider aws'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    const filter = driftFilterOf(input);
    const summary = await (await client()).drift.summary(filter);
    const { total, ignored, by_severity, by_kind } = summary;
    const counts = [
      ...DRIFT_SEVERITIES.map((name) => [name, by_severity[name]] as const),
      ['ignored', ignored] as const,
    ];
    const parts = counts.filter(([, count]) => count > 0).map(([name, count]) => `${count} ${name}`);
    await out.value(
      summary,
      `${plural(total, 'open drift')}${parts.length > 0 ? ` (${parts.join(', ')})` : ''}`,
      DRIFT_KIND_WORDS.filter((kind) => by_kind[kind] > 0).map((kind) => [kind, String(by_kind[kind])]),
    );
    return 0;
  },
};

const driftShow: Command = {
  words: 'drift show',
  group: 'Discovery',
  operand: '<id>',
  help: 'Show a drift, with the observed and the planned state side by side',
  flags: [],
  examples: ['drift show drift-73ac7edc056a69d7'],
  run: async ({ input, out, client }) => {
    const drift = await (await client()).drift.get(input.operand ?? '');
    const { id, kind, severity, vrf, problem, overlaps, remedies, action, proposal, ignored } = drift;
    await out.value(drift, problem, [
      ['Kind', `${kind} (${severity})`],
      ['VRF', vrf],
      ['Overlaps', overlaps?.key],
      ['Ignored', ignored ? `until ${ignored.until} by ${ignored.by}: ${ignored.reason}` : undefined],
      ['Remedy', remedyText(drift)],
      // Declining only keeps later VMs from an address, so it is no remedy for a conflict.
      ...remedies
        .filter((remedy) => remedy !== 'decline' || kind !== 'mac_mismatch')
        .map((remedy) => ['Remedy', `ippool drift ${remedy} ${id}`] as const),
      [
        'To accept it',
        kind === 'mac_mismatch' && !ignored ? `ippool drift ignore ${id} --reason TEXT --until DATE` : undefined,
      ],
      ['Proposal', proposal ?? (action ? `none; ippool drift ${action.replace('_', '-')} ${id}` : undefined)],
    ]);
    if (out.isJson) return 0;
    await out.line('');
    await out.stream(sidesOf(drift, out.isTable && out.stdout.isTTY === true), SIDES);
    return 0;
  },
};

function sidesOf({ observed, desired }: Drift, isForPeople: boolean): Side[] {
  const pairs = (tags: Readonly<Record<string, string>> = {}) =>
    Object.entries(tags)
      .map((pair) => pair.join('='))
      .join(', ');
  const allocation = desired?.allocation;
  const rows = [
    ['Id', observed && `${observed.key} (${observed.id})`, desired?.network_id],
    ['Name', observed?.name, allocation ? allocation.hostname : desired?.name],
    ['Addresses', observed?.addresses.join(', '), allocation?.ip ?? desired?.cidr],
    ['Account', observed?.account, desired?.account],
    ['Region', observed?.region, desired?.region],
    ['Tags', observed && pairs(isForPeople ? shownTagsOf(observed) : observed.tags), pairs(desired?.labels)],
    ['VM', observed?.vm_id, allocation?.vm_id],
    ['MAC', observed?.mac, allocation?.mac],
    ['Last seen', observed && `${observed.last_seen}${observed.stale ? ', gone since' : ''}`, undefined],
  ] as const;
  return rows
    .map(([fact, seen, planned]) => ({ fact, observed: seen ?? '', planned: planned ?? '' }))
    .filter((side) => side.observed + side.planned !== '');
}

const driftIgnore: Command = {
  words: 'drift ignore',
  group: 'Discovery',
  operand: '<id>',
  help: 'Ignore a drift until a date',
  flags: [
    { name: 'reason', short: 'd', kind: 'text', help: 'Reason, shown to other users and recorded in the audit log' },
    { name: 'until', kind: 'text', help: 'When to stop ignoring it: RFC 3339, a date, or 7d for 7 days from now' },
  ],
  examples: ['drift ignore drift-73ac7edc056a69d7 --reason "the lab moves" --until 2030-01-31'],
  run: async ({ input, out, client }) => {
    const { operand: id = '' } = input;
    const reason = input.text('reason');
    const until = input.time('until', 'future');
    if (reason === undefined || until === undefined) {
      throw missingInputError(
        'a reason and an end date',
        `drift ignore ${shellWord(id)} --reason TEXT --until 2030-01-31`,
      );
    }
    await out.value(await (await client()).drift.ignore(id, { reason, until }), `${id} is ignored until ${until}`);
    return 0;
  },
};

const driftUnignore: Command = {
  words: 'drift unignore',
  group: 'Discovery',
  operand: '<id>',
  help: 'Stop ignoring a drift',
  flags: [],
  examples: ['drift unignore drift-73ac7edc056a69d7'],
  run: async ({ input, out, client }) => {
    const { operand: id = '' } = input;
    await (await client()).drift.unignore(id);
    await out.value({ id }, `${id} is open again`);
    return 0;
  },
};

export const DRIFT_COMMANDS: readonly Command[] = [driftList, driftSummary, driftShow, driftIgnore, driftUnignore];
