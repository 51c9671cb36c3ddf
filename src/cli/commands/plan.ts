import { formatPlan, PLAN_FORMATS } from '../../api/wording/plan-text.ts';
import type { ListedPlan, Plan, SavedPlan } from '../../client/client.ts';
import { plural } from '../../base/plural.ts';
import type { Command, Context } from '../command.ts';
import { EXIT_REFUSED } from '../exit.ts';
import { defined } from '../parse/input.ts';
import { confirmProposals, PLACEMENT_FLAGS, placementIn } from '../flags/realization.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import { printable } from '../output/printable.ts';
import type { ListLayout } from '../output/table.ts';
import { listing } from '../listing.ts';

const FORMAT_FLAG = {
  name: 'format',
  short: 'f',
  kind: 'text',
  choices: PLAN_FORMATS,
  help: 'Format: text (default), csv, or tfvars for Terraform variables',
} as const;

const UNCHANGED = 'Nothing was changed';

/** Prints a plan, and returns the exit code. @param outcome a summary of what was done, printed on stderr in the text format only */
async function print({ input, out }: Context, plan: Plan, outcome?: string, isDryRun = false): Promise<number> {
  const format = input.oneOf('format', PLAN_FORMATS) ?? 'text';
  if (out.isJson) await out.json(plan);
  else await out.write(formatPlan(plan, format).text);
  if (format === 'text' && !out.isJson) {
    const { blocks, realization_problem: problem } = plan;
    const realizations = blocks.map(({ realization }) => realization);
    await confirmProposals(out, realizations, isDryRun);
    if (problem !== undefined) await out.line(printable(`Its subnets cannot be proposed: ${problem}`));
    if (outcome !== undefined && !isDryRun) out.note(outcome);
  }
  return plan.complete ? 0 : EXIT_REFUSED;
}

function outcomeOfApplying({ id, blocks, status }: SavedPlan): string {
  if (status !== 'applied') return `${UNCHANGED}, because the plan adds no network.`;
  const counts = (['network', 'container'] as const).flatMap((kind) => {
    const { length } = blocks.filter((block) => block.kind === kind && !block.existing);
    return length === 0 ? [] : plural(length, kind);
  });
  return `Plan ${id} applied: added ${counts.join(' and ')}.`;
}

export const plan: Command = {
  words: 'plan',
  group: 'Networks',
  operand: '<file>',
  operandCompletes: 'file',
  help: 'Plan a layout for the networks described in a YAML or JSON file',
  flags: [
    FORMAT_FLAG,
    { name: 'save', kind: 'switch', help: 'Save the plan for plan apply' },
    { name: 'apply', kind: 'switch', help: 'Add the networks if all of them fit, and propose their subnets' },
  ],
  examples: ['plan site.yaml', 'plan site.yaml --apply', 'plan site.yaml --format tfvars > site.auto.tfvars'],
  missingFolder: 'empty',
  run: async (context) => {
    const { input, client } = context;
    const { readPlan } = await import('../input/plan-file.ts');
    const request = { declarative: true, ...readPlan(input.operand ?? '') };
    const { plans } = await client();
    const found = await plans.preview(request);

    const isWanted = input.on('apply') && found.complete;
    if (isWanted && found.blocks.every(({ existing }) => existing)) {
      return print(context, found, `${UNCHANGED}, because everything in the plan exists.`);
    }
    if (!isWanted && !input.on('save')) {
      if (input.on('apply')) return print(context, found, `${UNCHANGED}, because not every requirement fits.`);
      const wouldPropose = found.complete && found.blocks.some(({ realization }) => realization);
      return print(context, found, undefined, wouldPropose);
    }

    const kept = await plans.create(request);
    if (!isWanted || !kept.complete) {
      return print(
        context,
        kept,
        `Saved as ${kept.id}. No network is added until you run ippool plan apply ${kept.id}.`,
      );
    }

    const applied = await plans.apply(kept.id, { dry_run: false });
    return print(context, applied, outcomeOfApplying(applied));
  },
};

const PLANS: ListLayout<ListedPlan> = {
  none: 'No plans found.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'id', head: 'ID', rank: 1, cell: ({ id }) => id },
    { name: 'name', head: 'Name', rank: 2, shrinksTo: 12, cell: ({ name }) => name },
    { name: 'status', head: 'Status', rank: 3, cell: ({ status }) => status },
    { name: 'container', head: 'Container', rank: 4, cell: ({ container }) => container ?? '' },
    { name: 'block_count', head: 'Networks', rank: 5, cell: ({ block_count }) => String(block_count) },
    { name: 'complete', head: 'Complete', rank: 6, cell: ({ complete }) => (complete ? 'yes' : 'no') },
    { name: 'updated_at', head: 'Changed', rank: 7, cell: ({ updated_at }) => updated_at },
    { name: 'user', head: 'By', rank: 8, cell: ({ user }) => user },
  ],
};

export const planList: Command = {
  words: 'plan list',
  aliases: ['plan ls', 'plans'],
  group: 'Networks',
  help: 'List saved plans',
  ...listing(PLANS, (client) => client.plans.list()),
};

export const planShow: Command = {
  words: 'plan show',
  aliases: ['plan get'],
  group: 'Networks',
  operand: '<id>',
  help: 'Show a plan',
  flags: [FORMAT_FLAG],
  examples: ['plan show PLAN_ID'],
  run: async (context) => print(context, await (await context.client()).plans.get(context.input.operand ?? '')),
};

export const planApply: Command = {
  words: 'plan apply',
  group: 'Networks',
  operand: '<id>',
  help: 'Add the networks of a saved plan, either all or none',
  flags: [
    FORMAT_FLAG,
    ...PLACEMENT_FLAGS,
    { name: 'account', kind: 'text', help: 'Default account of the networks' },
    { name: 'region', kind: 'text', help: 'Default region of the networks' },
  ],
  flagGroups: { 'Cloud subnets': ['realize', 'provider', 'provider-network', 'zone', 'apply', 'reason'] },
  examples: ['plan apply PLAN_ID'],
  run: async (context) => {
    const { input, client } = context;
    const place = defined({ account: input.text('account'), region: input.text('region') });
    const { plans } = await client();
    const { id, status } = await plans.get(input.operand ?? '');
    const applied = await plans.apply(id, { ...placementIn(input), ...place });
    const outcome =
      status === 'applied' ? `${UNCHANGED}, because ${id} is already applied.` : outcomeOfApplying(applied);
    await print(context, applied, outcome, applied.dry_run);
    return 0;
  },
};

export const planRebase: Command = {
  words: 'plan rebase',
  group: 'Networks',
  operand: '<id>',
  help: 'Recompute a plan for the space that is free now',
  flags: [FORMAT_FLAG],
  examples: ['plan rebase PLAN_ID'],
  run: async (context) => print(context, await (await context.client()).plans.rebase(context.input.operand ?? '')),
};

export const planDiscard: Command = {
  words: 'plan discard',
  aliases: ['plan delete', 'plan rm'],
  group: 'Networks',
  operand: '<id>...',
  help: 'Discard plans; the networks that they added are kept',
  flags: [IGNORE_FLAG],
  examples: ['plan discard PLAN_ID'],
  run: async (context) => {
    const { plans } = await context.client();
    return removeEach(context, ['Plan', 'deleted'], () =>
      Promise.resolve(context.input.operands.map((name) => ({ name, remove: () => plans.discard(name) }))),
    );
  },
};
