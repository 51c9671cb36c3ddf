import type { Account, AccountRequest } from '../../../client/client.ts';
import { plural } from '../../../base/plural.ts';
import type { Command } from '../../command.ts';
import { choicesOf, MAP_FLAG } from '../../exchange/read-flags.ts';
import { listUpdateIn, mergingOf, ONLY_GIVEN_FLAG } from '../../flags/lists.ts';
import { METADATA_CHANGE_FLAGS, metadataChangesIn } from '../../flags/metadata.ts';
import { defined } from '../../parse/input.ts';
import { IGNORE_FLAG, removeEach } from '../../actions/remove.ts';
import type { ListLayout } from '../../output/table.ts';
import { listing } from '../../listing.ts';

const TEXTS = ['name', 'provider', 'external_id', 'description', 'platform', 'tier', 'environment'] as const;

const ACCOUNTS: ListLayout<Account> = {
  none: 'No accounts found.',
  nameOf: ({ key }) => key,
  columns: [
    { name: 'key', head: 'Key', rank: 1, cell: ({ key }) => key },
    { name: 'name', head: 'Name', rank: 2, shrinksTo: 12, cell: ({ name }) => name },
    { name: 'regions', head: 'Regions', rank: 3, shrinksTo: 12, cell: ({ regions }) => regions.join(';') },
    { name: 'tier', head: 'Tier', rank: 4, cell: ({ tier }) => tier ?? '' },
    { name: 'environment', head: 'Environment', rank: 5, cell: ({ environment }) => environment },
    { name: 'platform', head: 'Platform', rank: 6, cell: ({ platform }) => platform },
    { name: 'provider', head: 'Provider', rank: 7, cell: ({ provider }) => provider },
    { name: 'external_id', head: 'External ID', rank: 9, cell: ({ external_id }) => external_id },
    { name: 'description', head: 'Description', rank: 8, shrinksTo: 12, cell: ({ description }) => description },
  ],
};

export const accountSet: Command = {
  words: 'account set',
  aliases: ['account add'],
  group: 'Networks',
  operand: '<key>',
  help: 'Create or update a cloud account, which networks refer to with --account',
  flags: [
    { name: 'name', kind: 'text', help: 'Display name' },
    { name: 'provider', kind: 'text', help: 'Provider (default: the part of the key before the colon)' },
    { name: 'external-id', kind: 'text', help: 'ID of the account at the provider' },
    { name: 'description', short: 'd', kind: 'text', help: 'Description' },
    { name: 'platform', kind: 'text', help: 'Platform, such as kvm' },
    { name: 'tier', kind: 'text', help: 'Tier: dev, stg, sbx, prd' },
    { name: 'environment', kind: 'text', help: 'Environment, such as production' },
    { name: 'regions', kind: 'list', help: 'Add regions, separated by commas; REGION- removes one, and none all' },
    ...METADATA_CHANGE_FLAGS.filter(({ name }) => name === 'labels'),
    ONLY_GIVEN_FLAG,
  ],
  flagGroups: { Details: ['platform', 'tier', 'environment', 'labels'] },
  examples: ['account set aws:123456789012 --name shop --regions eu-west-1,us-east-1'],
  run: async ({ input, out, client }) => {
    const { operand: key = '' } = input;
    const regions = listUpdateIn(input, 'regions');
    const texts = TEXTS.map((name) => [name, input.text(name.replace('_', '-'))] as const);
    const request = defined({
      key,
      ...Object.fromEntries(texts),
      regions: regions.whole,
      region_changes: regions.changes,
      ...(metadataChangesIn(input) as Pick<AccountRequest, 'labels' | 'label_changes'>),
    });

    const account = await (await client()).accounts.set(request, mergingOf(input));
    await out.value(account, `Account ${account.key} changed successfully`, [
      ['Name', account.name],
      ['Regions', account.regions.join(', ')],
    ]);
    return 0;
  },
};

export const accountList: Command = {
  words: 'account list',
  aliases: ['account ls', 'accounts'],
  group: 'Networks',
  help: 'List accounts',
  examples: ['account list -o csv > accounts.csv'],
  ...listing(ACCOUNTS, (client) => client.accounts.list()),
};

export const accountImport: Command = {
  words: 'account import',
  group: 'Networks',
  operand: '<file>',
  operandCompletes: 'file',
  help: 'Import accounts from a CSV file written by account list -o csv or CloudPAM',
  flags: [MAP_FLAG],
  examples: ['account import accounts.csv'],
  run: async ({ input, out, client }) => {
    const { operand: file = '' } = input;
    const { readAccounts } = await import('../../exchange/account-file.ts');
    const rows = await readAccounts(file, choicesOf(input).columns, (warning) => out.warn(warning));
    const service = await client();
    // Check for the admin role by listing tokens, which only admins may do. Setting accounts requires that role, but the import route used
    // below is also open to operators, so that they can restore an export.
    await service.tokens.list();
    // A single import request sets all accounts or none. An existing account keeps its creation time.
    const created_at = new Date().toISOString();
    // `account list -o csv` has no column for labels, so a row without labels keeps the account's existing labels.
    const labels = new Map((await service.accounts.list()).map((account) => [account.key, account.labels]));
    await service.import({
      accounts: rows.map((row) => ({ ...defined({ labels: labels.get(row.key) }), ...row, created_at })),
    });
    const text = `${plural(rows.length, 'account')} imported successfully`;
    await out.value({ accounts: rows.length }, text);
    return 0;
  },
};

export const accountDelete: Command = {
  words: 'account delete',
  aliases: ['account rm'],
  group: 'Networks',
  operand: '<key>...',
  help: 'Delete accounts; networks keep their account keys',
  flags: [IGNORE_FLAG],
  examples: ['account delete aws:123456789012'],
  run: async (context) => {
    const { accounts } = await context.client();
    return removeEach(context, ['Account', 'deleted'], () =>
      Promise.resolve(context.input.operands.map((name) => ({ name, remove: () => accounts.remove(name) }))),
    );
  },
};
