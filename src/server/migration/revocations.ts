// A restore would make every secret valid again that was withdrawn after the backup. This file takes those withdrawals from later data of
// the same site. Its history names them. If that has expired, its state still shows them, but only once it is clear that the data has had
// the token: one may also be missing because the data is older than the backup, or comes from an older one.
import { PoolError } from '../../base/errors.ts';
import { hasLastingAdmin, isLastingAdmin } from '../../core/access/decide.ts';
import type { AccessEvent, TokenAdded, TokenEvent } from '../../core/access/events.ts';
import { AccessReducer } from '../../core/access/reducer.ts';
import type { TokenTable } from '../../core/access/token-table.ts';
import { SITE_REALM } from '../../core/roster/events.ts';
import { isRosterEvent } from '../../core/roster/reducer.ts';
import { readBackup } from '../../core/store/backup/read.ts';
import type { History } from '../../core/store/history.ts';
import { readUnlocked } from '../../core/store/journal/offline.ts';
import type { DomainEvent, Reducers } from '../../core/store/reducers.ts';
import { latestChangeIn, type LoadedBackup } from './restore.ts';

/** What a state knows about access. */
interface AccessState {
  readonly tokens: TokenTable;
  /** The creation time of each network, by ID. It identifies a site even if all its tokens have changed. */
  readonly networks: ReadonlyMap<string | undefined, number | undefined>;
  /** When the data last went back, as in a restore; milliseconds since 1970, or 0. */
  readonly lostAt: number;
}

interface AccessHistory {
  /** The events with one of {@link TYPES}, oldest first. */
  readonly events: readonly DomainEvent[];
  /** The times of the oldest and the newest event of any type, in milliseconds since 1970. Absent if there is no history. */
  readonly span?: { readonly from: number; readonly to: number } | undefined;
}

/** What the data that a restore replaces, or a later backup, knows about access. */
export interface ReplacedAccess extends AccessState, AccessHistory {
  readonly position: string;
}

/** Data of the backup's site. Without a history, only its position shows whether it is later than the backup. */
interface Witness {
  readonly tokens: TokenTable;
  readonly events: readonly TokenEvent[];
  /** The data has had every change before this time. */
  readonly from: number;
  readonly to: number;
}

interface KeptRevocations {
  /** The events for the end of the restored history; see {@link LoadedBackup.later}. */
  readonly later: readonly AccessEvent[];
  /** What the user must know about them, in sentences without a full stop. */
  readonly notes: readonly string[];
}

const TYPES: readonly string[] = ['token_added', 'token_revoked', 'token_rotated', 'network_added'];
const UNSURE = 'tokens that were revoked or rotated after the backup may work again: revoke them';

/**
 * Applies the later revocations, rotations, and sign-outs of the replaced data to the state of a backup.
 *
 * @param source the replaced data, or its folder, which is not locked and stays as it is
 * @param named what a later backup knows, if the user has named one
 */
export async function keepRevocations(
  backup: LoadedBackup,
  source?: ReplacedAccess | string,
  named?: ReplacedAccess,
): Promise<KeptRevocations> {
  const state = accessIn(backup.reducers);
  const { tokens } = state;
  const found =
    typeof source === 'string' ? await accessInFolder(source, backup.reducers).catch(() => undefined) : source;
  const witnesses = [found, named]
    .flatMap((data) => (data && isSameSite(data, state) ? witnessOf(data, backup, state) : []))
    .sort((a, b) => a.to - b.to);
  const since = witnesses.length > 0 ? await latestChangeIn(backup.file) : 0;
  const hadAdmin = hasLastingAdmin(tokens);

  const later = new Map<string, AccessEvent>();
  const applied: AccessEvent[] = [];
  const keep = (event: AccessEvent) => {
    const key = JSON.stringify(event);
    if (later.has(key)) return;
    // The history also keeps the withdrawals of tokens that this backup lacks, because a newer backup may be restored next.
    const isValid = tokens.violation(event) === undefined;
    if (isValid || event.at > since) later.set(key, event);
    if (!isValid) return;

    tokens.apply(event);
    backup.reducers.apply(event);
    applied.push(event);
  };

  for (const witness of witnesses) {
    for (const event of witness.events) {
      if (event.type === 'token_revoked' || (event.type === 'token_rotated' && event.at >= since)) keep(event);
    }
    for (const token of entriesOf(tokens)) lostWithdrawalOf(token, witness, since).forEach(keep);
    for (const event of witness.tokens.signOuts) {
      if (event.at >= since && !tokens.signOuts.has(event.session)) keep(event);
    }
  }

  const isSure = witnesses.some(
    ({ to, tokens: known }) => to >= since && [...tokens].every(({ id }) => known.digestOf(id) === tokens.digestOf(id)),
  );
  const doubt =
    (source ?? named) === undefined
      ? `${UNSURE}, or restore with --revocations-from a later backup`
      : `the data since the backup is missing or unreadable, so ${UNSURE}`;
  const doubts = isSure || tokens.isEmpty ? [] : [doubt];

  // Without an admin nobody could create tokens, and without any token the service would ask for none.
  const newest = witnesses.at(-1);
  if (newest && hadAdmin && !hasLastingAdmin(tokens)) adminsToKeep(newest.tokens, tokens).forEach(keep);
  return { later: [...later.values()], notes: [...notesOn(applied), ...doubts] };
}

/** Reads data that was saved as a backup, as that of a cluster node is. @throws PoolError as {@link readBackup} */
export async function accessInCopy({ file, reducers, head }: LoadedBackup): Promise<ReplacedAccess> {
  const events: DomainEvent[] = [];
  let span: AccessHistory['span'];
  await readBackup(file, {
    history: (commits) => {
      for (const event of commits.flatMap(([, each]) => each)) {
        if (event.at !== undefined) span = { from: span?.from ?? event.at, to: event.at };
        if (TYPES.includes(event.type)) events.push(event);
      }
    },
  });
  return { ...accessIn(reducers), position: head.position, events, span };
}

/**
 * Refuses a backup that cannot know what was revoked after the restored one, because the user would trust it in vain.
 *
 * @throws PoolError `usage`
 */
export function requireLater({ head }: LoadedBackup, restored: LoadedBackup): void {
  if (Date.parse(head.created) >= Date.parse(restored.head.created)) return;
  const text =
    'Nothing was restored: the backup in --revocations-from is older than the one to restore. Name a backup of the current data';
  throw new PoolError('usage', text, { field: '--revocations-from' });
}

async function accessInFolder(dir: string, registry: Reducers): Promise<ReplacedAccess> {
  const { reducers, origin } = await readUnlocked(dir, registry);
  // The state may be sound although the history is damaged.
  const history = await readHistory(origin.history).catch(() => ({ events: [] }));
  return { ...accessIn(reducers), position: origin.position, ...history };
}

async function readHistory(history: History): Promise<AccessHistory> {
  const from = (await firstOf(history.after()))?.events[0]?.at;
  const to = (await firstOf(history.search({})))?.event.at;
  const events = await Array.fromAsync(history.search({ types: TYPES }), ({ event }) => event);
  return { events: events.reverse(), span: from === undefined || to === undefined ? undefined : { from, to } };
}

async function firstOf<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

/** Token IDs are random. A network proves nothing if the history shows its addition, because an import keeps its creation time. */
function isSameSite({ tokens, networks, events }: ReplacedAccess, backup: AccessState): boolean {
  const ids = [...Array.from(tokens, ({ id }) => id), ...events.filter(isTokenEvent).map(({ token }) => token)];
  const added = new Map(events.map(({ network, at }) => [network, at]));
  const isInherited = ([id, createdAt]: [string | undefined, number | undefined]) =>
    backup.networks.get(id) === createdAt && (added.get(id) ?? createdAt) === createdAt;
  return ids.some((id) => backup.tokens.byId(id)) || [...networks].some(isInherited);
}

function witnessOf(data: ReplacedAccess, { head }: LoadedBackup, restored: AccessState): Witness {
  const { tokens, events, span, position, lostAt } = data;
  const time = position >= head.position ? Number.MAX_SAFE_INTEGER : 0;
  const { from = time, to = time } = span ?? {};
  // Data that has gone back may come from an older backup without history. Its history then begins late, although nothing has expired.
  return { tokens, events: events.filter(isTokenEvent), from: lostAt > restored.lostAt ? 0 : from, to };
}

/**
 * Returns a withdrawal that only the state of the later data shows. Its time is unknown, so it gets the earliest that is possible.
 *
 * @param since the time of the backup's last change
 */
function lostWithdrawalOf(own: TokenAdded, { tokens, events, from }: Witness, since: number): TokenEvent[] {
  const { token, name } = own;
  const common = { token, name, at: since + 1, actor: 'ippool', request_id: 'restore' };
  if (tokens.digestOf(token) === own.digest) return [];

  const current = entriesOf(tokens).find((each) => each.token === token);
  if (!current) {
    const wasKnown = from > own.at || events.some((event) => event.type === 'token_added' && event.token === token);
    return wasKnown ? [{ type: 'token_revoked', ...common }] : [];
  }

  const { digest, previous, people, join } = current;
  const wasKnown = from > since || events.some((event) => 'digest' in event && event.digest === own.digest);
  if (!wasKnown) return [];
  return [
    {
      type: 'token_rotated',
      ...common,
      digest,
      ...(previous && { previous }),
      ...(people && { people }),
      ...(join && { join }),
    },
  ];
}

function isTokenEvent(event: DomainEvent): event is DomainEvent & TokenEvent {
  return 'token' in event;
}

function entriesOf(tokens: TokenTable): TokenAdded[] {
  return tokens.snapshot().filter((event) => event.type === 'token_added');
}

function adminsToKeep(replaced: TokenTable, restored: TokenTable): TokenAdded[] {
  const taken = new Set([...restored].map(({ name }) => name));
  const ids = new Set(
    [...replaced].filter((token) => isLastingAdmin(token) && !taken.has(token.name)).map(({ id }) => id),
  );
  return entriesOf(replaced).filter(({ token }) => ids.has(token));
}

function accessIn(reducers: Reducers): AccessState {
  const access = new AccessReducer();
  const networks = new Map<string | undefined, number | undefined>();
  let lostAt = 0;
  for (const event of reducers.snapshot().events) {
    if (isRosterEvent(event) && event.type === 'loss_noticed' && event.realm === SITE_REALM) lostAt = event.at;
    if (event.type === 'network_added') networks.set(event.network, event.at);
    if ((access.types as string[]).includes(event.type)) access.apply(event as AccessEvent);
  }
  return { tokens: access.tokens, networks, lostAt };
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
