import type { Conflict } from '../../../client/client.ts';
import { plural } from '../../../base/plural.ts';
import type { Command } from '../../command.ts';
import { missingInputError } from '../../parse/input.ts';
import type { Color, ListLayout } from '../../output/table.ts';
import { viewFlags } from '../../output/view.ts';

const COLORS: Readonly<Record<Conflict['severity'], Color>> = { high: 'red', medium: 'yellow', low: 'dim' };

const CONFLICTS: ListLayout<Conflict> = {
  none: 'No conflicts found.',
  nameOf: ({ kind, object }) => `${kind}:${object?.id ?? ''}`,
  columns: [
    { name: 'severity', head: 'Severity', rank: 2, cell: ({ severity }) => severity, color: ({ severity }) => COLORS[severity] }, // prettier-ignore
    { name: 'kind', head: 'Kind', rank: 3, cell: ({ kind }) => kind },
    { name: 'vrf', head: 'VRF', rank: 4, cell: ({ object }) => object?.vrf ?? '' },
    { name: 'problem', head: 'Problem', rank: 1, shrinksTo: 40, wraps: true, cell: ({ problem }) => problem },
  ],
};

export const verify: Command = {
  words: 'verify',
  group: 'Service',
  help: "Check a running service's data for consistency; exit code 1 for a serious conflict",
  flags: [
    { name: 'online', kind: 'switch', help: 'Check the running service; for a data folder, use ippool journal verify' },
    ...viewFlags(CONFLICTS.columns),
  ],
  examples: ['verify --online', 'verify --online --json'],
  missingFolder: 'empty',
  run: async ({ input, out, client }) => {
    if (!input.on('online')) throw missingInputError('what to verify', 'verify --online, or ippool journal verify DIR');
    const { conflicts, networks, allocations, compared, replicas } = await (await client()).verify();
    await out.list(conflicts, CONFLICTS);
    if (out.isTable) {
      const others = replicas && `; ${plural(replicas.same, 'other node')} with the same checksum`;
      const what = `${plural(networks, 'network')}, ${plural(allocations, 'allocation')}, ${compared} of them in the history`;
      await out.line(`Checked ${what}${others ?? ''}.`);
    }
    return conflicts.some(({ severity }) => severity === 'high') ? 1 : 0;
  },
};
