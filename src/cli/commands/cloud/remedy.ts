import { REMEDIES } from '../../../api/wording/drift-words.ts';
import type { RemedyReport, RemedyResult } from '../../../client/client.ts';
import { plural } from '../../../base/plural.ts';
import type { Command } from '../../command.ts';
import { DRIFT_FILTER_FLAGS, driftFilterOf } from '../../flags/drift-filter.ts';
import { EXIT_REFUSED } from '../../exit.ts';
import type { Color, ListLayout } from '../../output/table.ts';

type Remedy = (typeof REMEDIES)[number];

const HELP: Readonly<Record<Remedy, readonly [help: string, example: string]>> = {
  import: ['Import the containers, networks, and addresses that only the provider has', '--provider aws --apply'],
  link: ["Link discovered networks and subnets to ippool's networks with the same CIDR", '--provider aws'],
  unlink: ['Keep a network, but stop comparing it with the provider', '--kind missing'],
  correct: [
    "Copy the provider's CIDRs, accounts, names, and labels; delete networks that are gone",
    '--kind name_mismatch,tag_mismatch --apply',
  ],
  adopt: ['Assign allocated addresses to the MAC and VM that actually use them', '-n default'],
  decline: ['Stop allocating addresses that another device uses', '--kind in_use_but_free --apply'],
  release: [
    'Release addresses that were not seen, or were declined and are no longer in use',
    '--kind unseen -n default',
  ],
};

const COLORS: Readonly<Record<RemedyResult['outcome'], Color>> = { applied: 'green', unchanged: 'dim', failed: 'red' };

function resultsOf(isDryRun: boolean): ListLayout<RemedyResult> {
  const cell = ({ outcome }: RemedyResult) => (isDryRun && outcome === 'applied' ? 'possible' : outcome);
  return {
    none: 'No drift has this remedy.',
    nameOf: ({ id }) => id,
    columns: [
      { name: 'id', head: 'ID', rank: 3, cell: ({ id }) => id },
      { name: 'outcome', head: 'Outcome', rank: 2, cell, color: ({ outcome }) => COLORS[outcome] },
      { name: 'description', head: 'Change', rank: 1, shrinksTo: 40, cell: ({ description }) => description },
    ],
  };
}

function totalOf({ dry_run, applied, failed, further_addresses: addresses }: RemedyReport): string {
  const changes = plural(applied, 'change');
  if (!dry_run) return `${changes} applied${failed > 0 ? `, ${failed} failed` : ''}.`;
  const further = addresses > 0 ? `, and then allocates ${plural(addresses, 'address', 'addresses')} in use` : '';
  return `Nothing was changed. --apply makes ${changes}${further}${failed > 0 ? `; ${failed} would fail` : ''}.`;
}

/** One command for each way to resolve a drift, such as `drift import` and `drift link`. */
export const REMEDY_COMMANDS: readonly Command[] = REMEDIES.map((remedy) => ({
  words: `drift ${remedy}`,
  group: 'Discovery',
  operand: '[id]...',
  help: HELP[remedy][0],
  flags: [
    { name: 'apply', kind: 'switch', help: 'Make the changes; without this flag, it is a dry run' },
    ...DRIFT_FILTER_FLAGS,
  ],
  examples: [`drift ${remedy} ${HELP[remedy][1]}`],
  run: async ({ input, out, client }) => {
    const { operands } = input;
    const request = { remedy, dry_run: !input.on('apply'), ...(operands.length > 0 && { ids: [...operands] }) };
    const filter = driftFilterOf(input);
    const report = await (await client()).drift.remedy(request, filter);
    if (out.isJson) {
      await out.json(report);
    } else {
      await out.stream(report.results, resultsOf(report.dry_run));
      if (report.results.length > 0) await out.line(totalOf(report));
    }
    return report.failed === 0 ? 0 : EXIT_REFUSED;
  },
}));
