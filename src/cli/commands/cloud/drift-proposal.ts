import { DRIFT_ACTIONS } from '../../../api/wording/drift-words.ts';
import type { DriftProposalReport } from '../../../client/client.ts';
import { plural } from '../../../base/plural.ts';
import type { Command } from '../../command.ts';
import { DRIFT_FILTER_FLAGS, driftFilterOf } from '../../flags/drift-filter.ts';
import { EXIT_REFUSED } from '../../exit.ts';
import { defined } from '../../parse/input.ts';
import type { Output } from '../../output/output.ts';
import { APPLY_FLAGS, confirmProposals } from '../../flags/realization.ts';
import { printable } from '../../output/printable.ts';

const HELP: Readonly<Record<(typeof DRIFT_ACTIONS)[number], string>> = {
  create_subnet: 'Propose to create the subnets that are missing at the provider',
  delete_subnet: 'Propose to delete subnets that ippool created and no longer has a network for',
  tag_subnet: 'Propose to update subnet tags to match the labels of their networks',
};

async function print(out: Output, { dry_run, proposed, remaining, results }: DriftProposalReport): Promise<void> {
  if (results.length === 0) await out.line('No drift has this action.');
  for (const { id, outcome, description, proposal } of results) {
    if (outcome === 'proposed') continue;
    await out.line(printable(`${id}: ${proposal === null ? description : `${proposal} is open already`}`));
  }
  const made = results.filter(({ outcome }) => outcome === 'proposed');
  await confirmProposals(out, made, dry_run && proposed > 0);
  if (remaining > 0) await out.line(`${plural(remaining, 'further drift')} must wait for the next run.`);
}

/** One command for each action that changes a provider to match ippool's networks. */
export const DRIFT_PROPOSAL_COMMANDS: readonly Command[] = DRIFT_ACTIONS.map((action) => {
  const words = `drift ${action.replace('_', '-')}`;
  return {
    words,
    group: 'Discovery',
    operand: '[id]...',
    help: HELP[action],
    flags: [...APPLY_FLAGS, ...DRIFT_FILTER_FLAGS],
    examples: [`${words} --provider aws`],
    run: async ({ input, out, client }) => {
      const ids = input.operands.length > 0 ? [...input.operands] : undefined;
      const request = { action, dry_run: !input.on('apply'), ...defined({ ids, reason: input.text('reason') }) };
      const report = await (await client()).drift.propose(request, driftFilterOf(input));
      await (out.isJson ? out.json(report) : print(out, report));
      return report.failed === 0 ? 0 : EXIT_REFUSED;
    },
  };
});
