import type { Token } from '../../api/schemas/tokens.ts';
import { newSecret } from '../../base/process/secret.ts';
import { setIn } from '../../config/environment.ts';
import { readSettingsText } from '../../config/input-file.ts';
import { minuteOf } from '../views/allocation.ts';
import type { Command, Context } from '../command.ts';
import type { Flag } from '../parse/flag.ts';
import { defined, type Input, flagError } from '../parse/input.ts';
import { withOwnSecret } from '../actions/own-secret.ts';
import { IGNORE_FLAG, removeEach } from '../actions/remove.ts';
import {
  QUOTA_FLAGS,
  quotaColumns,
  quotaText,
  readQuotaFlags,
  readRequestsFlag,
  REQUESTS_FLAG,
} from '../flags/quota.ts';
import type { ListLayout } from '../output/table.ts';
import { listing } from '../listing.ts';

const TOKENS: ListLayout<Token> = {
  none: "No tokens found: on the service's own machine, nobody needs one.",
  nameOf: ({ name }) => name,
  columns: [
    { name: 'name', head: 'Name', rank: 1, cell: ({ name }) => name },
    { name: 'role', head: 'Role', rank: 2, cell: ({ role }) => role },
    {
      name: 'networks',
      head: 'Networks',
      rank: 3,
      cell: ({ networks }) => networks?.join(',') ?? 'all',
      shrinksTo: 24,
      wraps: true,
      named: ({ networks }, names) => networks?.map((id) => names.describe(id)).join(', ') ?? 'all',
    },
    {
      name: 'expires_at',
      head: 'Expires',
      rank: 4,
      cell: ({ expires_at }) => minuteOf(expires_at),
      exact: ({ expires_at }) => expires_at ?? '',
    },
    ...quotaColumns(5),
    { name: 'created_by', head: 'Created by', rank: 7, cell: ({ created_by }) => created_by },
    { name: 'id', head: 'ID', rank: 8, cell: ({ id }) => id },
    { name: 'own', head: 'Own', rank: 3, cell: ({ own }) => (own ? 'yes' : '') },
  ],
};

const QUIET: Flag = { name: 'quiet', short: 'q', kind: 'switch', help: 'Print only the secret' };

export const tokenCreate: Command = {
  words: 'token create',
  aliases: ['token add'],
  group: 'Service',
  operand: '<name>',
  help: 'Create an API token; once one exists, every request needs a token',
  flags: [
    {
      name: 'role',
      kind: 'text',
      choices: ['viewer', 'auditor', 'allocator', 'operator', 'admin', 'backup', 'read', 'write'],
      help: 'Role: viewer, auditor, allocator, operator, admin, or backup',
    },
    { name: 'network', short: 'n', kind: 'list', completes: 'network', help: 'Limit the token to these networks' },
    { name: 'tenant', kind: 'text', help: 'Limit the token to the VRFs and networks of this tenant' },
    { name: 'own', kind: 'switch', help: "Limit the token to the allocations of the hypervisor with the token's name" },
    ...QUOTA_FLAGS,
    REQUESTS_FLAG,
    { name: 'expires', kind: 'text', help: 'Expiry: a time, a date, or a duration such as 90d (default: never)' },
    { name: 'from-env', kind: 'switch', help: 'Use the secret in IPPOOL_TOKEN instead of a new one' },
    { name: 'from-file', kind: 'text', completes: 'file', help: 'Use the secret in this file' },
    QUIET,
  ],
  flagGroups: {
    Quotas: ['quota', 'prefixes', 'requests'],
    'Your own secret': ['from-env', 'from-file'],
  },
  examples: ['token create anna --role admin', 'token create hv-7 --role allocator --own --network vms'],
  missingFolder: 'create',
  run: async ({ input, out, env, client }) => {
    const role = input.text('role');
    if (role === undefined) {
      throw flagError('role', 'is missing: viewer, auditor, allocator, operator, admin, or backup');
    }
    const request = defined({
      name: input.operand ?? '',
      role,
      networks: input.list('network'),
      tenant: input.text('tenant'),
      own: input.on('own') || undefined,
      ...readQuotaFlags(input),
      ...readRequestsFlag(input),
      expires_at: endOf(input),
    });
    const given = secretOf(input, env);

    const { tokens } = await client();
    const create = (secret: string) => tokens.create({ ...request, secret });
    const token = await (given === undefined ? withOwnSecret(out, newSecret(), create) : create(given));
    return show(token, 'created', input, out);
  },
};

export const tokenList: Command = {
  words: 'token list',
  aliases: ['token ls', 'tokens'],
  group: 'Service',
  help: 'List tokens, without their secrets',
  ...listing(TOKENS, (client) => client.tokens.list()),
};

export const tokenRotate: Command = {
  words: 'token rotate',
  group: 'Service',
  operand: '<name>',
  help: 'Give a token a new secret',
  flags: [
    { name: 'grace', kind: 'text', help: 'Keep accepting the old secret for this long: 90m, 12h, 7d (default 0)' },
    QUIET,
  ],
  examples: ['token rotate hv-7 --grace 1h'],
  run: async (context) => {
    const { input, out, client } = context;
    const grace = input.seconds('grace');
    const { operand: name = '' } = input;

    const service = await client();
    const { prepareSavedSecrets } = await import('../connect/saved-secrets.ts');
    const updateSavedSecrets = await prepareSavedSecrets(context);

    const token = await withOwnSecret(out, newSecret(), (secret) => service.tokens.rotate(name, grace, secret));
    updateSavedSecrets(token);
    return show(token, 'rotated', input, out);
  },
};

export const tokenRevoke: Command = {
  words: 'token revoke',
  aliases: ['token rm', 'token delete'],
  group: 'Service',
  operand: '<name>...',
  help: 'Revoke tokens immediately',
  flags: [IGNORE_FLAG],
  examples: ['token revoke hv-7'],
  run: async (context) => {
    const { tokens } = await context.client();
    // List them first, because the caller's own token may be among the revoked. The list serves only a warning, so it may fail.
    const before = await tokens.list().catch(() => []);

    const revoked: string[] = [];
    const removals = context.input.operands.map((name) => ({
      name,
      remove: () => tokens.revoke(name).then(() => revoked.push(name)),
    }));
    const code = await removeEach(context, ['Token', 'revoked'], () => Promise.resolve(removals));
    warnOfCreatedTokens(context.out, before, revoked);
    return code;
  },
};

/** Whoever had a revoked token may know the secrets of the tokens that it has created. @param revoked names or IDs */
function warnOfCreatedTokens(out: Context['out'], all: readonly Token[], revoked: readonly string[]): void {
  const isRevoked = ({ name, id }: Token) => revoked.includes(name) || revoked.includes(id);
  for (const { name } of all.filter(isRevoked)) {
    const created = all.filter((token) => token.created_by === name && !isRevoked(token));
    if (created.length === 0) continue;

    const names = created.map((token) => `${token.name} (${token.role})`).join(', ');
    out.warn(
      `The tokens that ${name} has created are not revoked: ${names}. Rotate or revoke them if you no longer trust ${name}`,
    );
  }
}

async function show(
  token: Token & { readonly secret: string },
  done: string,
  input: Input,
  out: Context['out'],
): Promise<number> {
  if (input.on('quiet')) {
    await out.line(token.secret);
  } else {
    await out.value(token, `Token ${token.name} ${done} successfully`, [
      ['Secret', token.secret],
      ['Role', token.role],
      ['Quota', quotaText(token)],
      ['Expires', token.expires_at ?? ''],
      ['Use', 'IPPOOL_TOKEN, or the header Authorization: Bearer. The secret is not shown again.'],
    ]);
  }
  return 0;
}

/** Reads --expires. Unlike other time flags, it also accepts a number of seconds without a unit. */
function endOf(input: Input): string | undefined {
  if (!/^\d+$/.test(input.text('expires') ?? '')) return input.time('expires', 'future');
  return new Date(Date.now() + (input.seconds('expires') ?? 0) * 1000).toISOString();
}

function secretOf(input: Input, env: NodeJS.ProcessEnv): string | undefined {
  const file = input.text('from-file');
  if (!input.on('from-env')) return file === undefined ? undefined : readSettingsText(file, '--from-file').trim();
  if (file !== undefined) throw flagError('from-file', 'cannot be combined with --from-env');
  const secret = setIn(env, 'IPPOOL_TOKEN');
  if (secret === undefined) throw flagError('from-env', 'needs a secret in IPPOOL_TOKEN');
  return secret;
}
