// A restore would make every secret valid again that was withdrawn after the backup. This file takes those withdrawals from the data that
// the restore replaces. Only its history proves one: a token may also be missing there because that data is older than the backup.
import { existsSync } from 'node:fs';
import { PoolError } from '../../base/errors.ts';
import { hasLastingAdmin, isLastingAdmin } from '../../core/access/decide.ts';
import type { AccessEvent, TokenAdded } from '../../core/access/events.ts';
import { AccessReducer } from '../../core/access/reducer.ts';
import { TokenTable } from '../../core/access/token-table.ts';
import { readBackup } from '../../core/store/backup/read.ts';
import { listFolder } from '../../core/store/journal/folder.ts';
import { readUnlocked } from '../../core/store/journal/offline.ts';
import type { Reducers } from '../../core/store/reducers.ts';
import { latestChangeIn, type LoadedBackup } from './restore.ts';

/** What the data that a restore replaces knows about access. */
export interface ReplacedAccess {
  readonly tokens: TokenTable;
  /** The revocations, rotations, and sign-outs in its history, oldest first. */
  readonly withdrawals: readonly AccessEvent[];
}

interface KeptRevocations {
  /** The events that were applied to the backup's state; see {@link LoadedBackup.later}. */
  readonly later: readonly AccessEvent[];
  /** What the user must know about them, in sentences without a full stop. */
  readonly notes: readonly string[];
}

const WITHDRAWALS: readonly string[] = ['token_revoked', 'token_rotated', 'signed_out'];
const UNREADABLE =
  'the replaced data is unreadable, so tokens that were revoked or rotated after the backup work again: revoke them';
const UNKNOWN =
  'tokens that were revoked or rotated after the backup work again: revoke them, or restore with --revocations-from a later backup';

/**
 * Applies the later revocations, rotations, and sign-outs of the replaced data to the state of a backup. Token IDs are random, so the data
 * of another site changes nothing.
 *
 * @param source the replaced data, or its folder, which is not locked and stays as it is
 * @param named what a later backup knows, if the user has named one
 */
export async function keepRevocations(
  backup: LoadedBackup,
  source?: ReplacedAccess | string,
  named?: ReplacedAccess,
): Promise<KeptRevocations> {
  const tokens = tokensIn(backup.reducers);
  const found =
    typeof source === 'string' ? await accessInFolder(source, backup.reducers).catch(() => undefined) : source;
  const replaced = found && named ? combined(found, named) : (found ?? named);
  if (!replaced) return { later: [], notes: tokens.isEmpty ? [] : [source === undefined ? UNKNOWN : UNREADABLE] };

  const hadAdmin = hasLastingAdmin(tokens);
  const events: AccessEvent[] = [];
  const keep = (event: AccessEvent) => {
    if (tokens.violation(event) !== undefined) return;
    tokens.apply(event);
    backup.reducers.apply(event);
    events.push(event);
  };

  const since = replaced.withdrawals.length > 0 ? await latestChangeIn(backup.file) : 0;
  for (const event of replaced.withdrawals) if (isNews(event, tokens, since)) keep(event);

  // Without an admin nobody could create tokens, and without any token the service would ask for none.
  if (hadAdmin && !hasLastingAdmin(tokens)) adminsToKeep(replaced.tokens, tokens).forEach(keep);
  return { later: events, notes: notesOn(events) };
}

/** Reads data that was saved as a backup, as that of a cluster node is. @throws PoolError as {@link readBackup} */
export async function accessInCopy({ file, reducers }: LoadedBackup): Promise<ReplacedAccess> {
  const withdrawals: AccessEvent[] = [];
  await readBackup(file, {
    history: (commits) => {
      const events = commits.flatMap(([, each]) => each);
      for (const event of events) if (WITHDRAWALS.includes(event.type)) withdrawals.push(event as AccessEvent);
    },
  });
  return { tokens: tokensIn(reducers), withdrawals };
}

/**
 * Refuses a backup that cannot know what was revoked after the restored one, because the user would trust it in vain.
 *
 * @throws PoolError `usage`
 */
export function requireLater({ head, counts }: LoadedBackup, restored: LoadedBackup): void {
  const refusal = (text: string) =>
    new PoolError('usage', `Nothing was restored: the backup in --revocations-from ${text}`, {
      field: '--revocations-from',
    });

  if (Date.parse(head.created) < Date.parse(restored.head.created)) {
    throw refusal('is older than the one to restore. Name a backup of the current data');
  }
  if (counts.history === 0) {
    throw refusal('has no history, and so no revocations. Make one without --without-history');
  }
}

/** Either copy may be the newer one, and may have lost early history. The tokens are those of the copy with the last withdrawal. */
function combined(a: ReplacedAccess, b: ReplacedAccess): ReplacedAccess {
  const lastOf = ({ withdrawals }: ReplacedAccess) => withdrawals.at(-1)?.at ?? 0;
  const [older, newer] = lastOf(a) > lastOf(b) ? [b, a] : [a, b];
  const keyOf = ({ type, at, name }: AccessEvent) => `${type} ${at} ${name}`;
  const known = new Set(newer.withdrawals.map(keyOf));
  const missing = older.withdrawals.filter((event) => !known.has(keyOf(event)));
  return { tokens: newer.tokens, withdrawals: [...missing, ...newer.withdrawals].sort((x, y) => x.at - y.at) };
}

async function accessInFolder(dir: string, registry: Reducers): Promise<ReplacedAccess> {
  const withdrawals: AccessEvent[] = [];
  if (!existsSync(dir) || (await listFolder(dir)).journals.length === 0) {
    return { tokens: new TokenTable(), withdrawals };
  }

  const { reducers, origin } = await readUnlocked(dir, registry);
  for await (const { event } of origin.history.search({ types: WITHDRAWALS })) withdrawals.push(event as AccessEvent);
  return { tokens: tokensIn(reducers), withdrawals: withdrawals.reverse() };
}

/** @param since the time of the backup's last change */
function isNews(event: AccessEvent, tokens: TokenTable, since: number): boolean {
  if (event.type === 'signed_out') return event.at >= since && !tokens.signOuts.has(event.session);
  return event.type === 'token_revoked' || event.at >= since;
}

function adminsToKeep(replaced: TokenTable, restored: TokenTable): TokenAdded[] {
  const taken = new Set([...restored].map(({ name }) => name));
  const ids = new Set(
    [...replaced].filter((token) => isLastingAdmin(token) && !taken.has(token.name)).map(({ id }) => id),
  );
  return replaced
    .snapshot()
    .filter((event): event is TokenAdded => event.type === 'token_added' && ids.has(event.token));
}

function tokensIn(reducers: Reducers): TokenTable {
  const access = new AccessReducer();
  for (const event of reducers.snapshot().events as Iterable<AccessEvent>) {
    if (access.types.includes(event.type)) access.apply(event);
  }
  return access.tokens;
}

function notesOn(events: readonly AccessEvent[]): string[] {
  const note = (type: AccessEvent['type'], text: string) => {
    const names = new Set(events.filter((event) => event.type === type).map(({ name }) => name));
    return names.size === 0 ? [] : [`${text}: ${[...names].join(', ')}`];
  };
  return [
    ...note('token_revoked', 'these tokens of the backup stay revoked'),
    ...note('token_rotated', 'these tokens keep their newer secrets'),
    ...note('token_added', 'no admin token of the backup is left, so these are kept from the replaced data'),
  ];
}
