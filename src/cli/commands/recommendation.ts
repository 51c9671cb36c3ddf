import { randomUUID } from 'node:crypto';
import { shellWord } from '../../base/shell-quote.ts';
import type { Recommendation } from '../../client/client.ts';
import { PoolError } from '../../base/errors.ts';
import type { Command } from '../command.ts';
import { EXIT_REFUSED } from '../exit.ts';
import { missingInputError } from '../parse/input.ts';
import type { ListLayout } from '../output/table.ts';
import { messageCells } from '../views/network-columns.ts';
import { listing } from '../listing.ts';

const RECOMMENDATIONS: ListLayout<Recommendation> = {
  none: 'Nothing to recommend.',
  nameOf: ({ id }) => id,
  columns: [
    { name: 'id', head: 'ID', rank: 2, cell: ({ id }) => id },
    { name: 'score', head: 'Score', rank: 3, right: true, cell: ({ score }) => String(score) },
    { name: 'reasons', head: 'Reasons', rank: 1, shrinksTo: 40, ...messageCells(({ reasons }) => reasons.join('. ')) },
    { name: 'command', head: 'Command', rank: 4, ...messageCells(({ command }) => command) },
  ],
};

export const recommendationList: Command = {
  words: 'recommendation list',
  aliases: ['recommend'],
  group: 'Networks',
  help: 'List ways to make better use of the address space',
  ...listing(RECOMMENDATIONS, (client) => client.recommendations.list()),
};

export const recommendationPlan: Command = {
  words: 'recommendation plan',
  group: 'Networks',
  operand: '<id>',
  help: 'Show the steps that carry out a recommendation',
  flags: [{ name: 'apply', kind: 'switch', help: 'Carry out the steps' }],
  examples: ['recommendation plan resize:default --apply'],
  run: async ({ input, out, client }) => {
    const { operand: id = '' } = input;
    const { recommendations } = await client();
    const found = (await recommendations.list()).find((each) => each.id === id);
    if (!found) {
      throw new PoolError('recommendation_not_found', `Recommendation ${id} not found: see ippool recommendation list`);
    }
    if (found.plan.length === 0) {
      await out.value(found, `${id} has no plan. Start with: ${found.command}`);
      return EXIT_REFUSED;
    }

    if (input.on('apply')) {
      const done: string[] = [];
      const onStep = ({ description }: { readonly description: string }) => done.push(description);
      await recommendations.apply(found, { idempotencyKey: randomUUID(), onStep }).catch((error: unknown) => {
        for (const description of done) out.warn(`Done before the error: ${description}`);
        throw error;
      });
    }

    const steps = found.plan.map(({ description }, nth) => [`Step ${nth + 1}`, description] as const);
    await out.value(
      found,
      input.on('apply') ? `Recommendation ${id} applied successfully` : 'Nothing was changed. With --apply',
      steps,
    );
    return 0;
  },
};

export const recommendationDismiss: Command = {
  words: 'recommendation dismiss',
  group: 'Networks',
  operand: '<id>',
  help: 'Hide a recommendation until its cause changes',
  flags: [{ name: 'reason', short: 'd', kind: 'text', help: 'Reason, recorded in the audit log' }],
  examples: ['recommendation dismiss resize:default --reason "moves next month"'],
  run: async ({ input, out, client }) => {
    const { operand: id = '' } = input;
    const reason = input.text('reason');
    if (reason === undefined) {
      throw missingInputError('a reason', `recommendation dismiss ${shellWord(id)} --reason TEXT`);
    }
    await (await client()).recommendations.dismiss(id, reason);
    await out.value({ id, reason }, `Recommendation ${id} dismissed successfully`);
    return 0;
  },
};
