// Finds the tokens that expire. `doctor` reports all of them, and `status --check` only those that VMs or backups depend on.
import type { Token } from '../../api/schemas/tokens.ts';
import type { WithRemedy } from '../../base/remedy.ts';
import { shellWord } from '../../base/shell-quote.ts';
import { DAY_MS } from '../../base/time-units.ts';
import type { Client } from '../../client/client.ts';
import { ApiError } from '../../client/errors.ts';
import { type Diagnosis, doctorOnly, ok, unknown, warning } from './diagnosis.ts';

const ABOUT = 'Tokens';
const SOON_MS = 14 * DAY_MS;

interface Expiry {
  readonly name: string;
  /** Milliseconds since 1970. */
  readonly at: number;
  /** How to replace the token. Only a token that is due has this, and raises an alarm. */
  readonly replacement?: WithRemedy | undefined;
}

export async function checkTokens(client: Client, now: number): Promise<Diagnosis[]> {
  try {
    const tokens = await client.tokens.list();
    if (tokens.length === 0) {
      return [ok(ABOUT, "none exist, so only the service's own machine is served, unless it has --insecure-no-auth")];
    }

    const due = tokens.filter((token) => isInLastTenth(token, now) && isVital(token, tokens));
    const networks = due.some((token) => token.networks) ? await client.networks.list() : [];
    const existing = new Set(networks.map(({ id }) => id));
    const expiries = tokens.map((token) => ({
      name: token.name,
      at: expiryOf(token),
      replacement: due.includes(token) ? replacementOf(token, existing) : undefined,
    }));
    return checkExpiries(expiries, now);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return [unknown(ABOUT, 'checking them requires an admin token', 'set IPPOOL_TOKEN')];
  }
}

export function checkExpiries(expiries: readonly Expiry[], now: number): Diagnosis[] {
  const soon = expiries.filter(({ at }) => at - now < SOON_MS);
  if (soon.length === 0) return [ok(ABOUT, 'none expires within 14 days')];

  return soon.map(({ name, at, replacement }) => {
    const day = new Date(at).toISOString().slice(0, 10);
    const remedy = 'create a new token, and replace the old one wherever it is used';
    const finding =
      at <= now
        ? warning(
            ABOUT,
            `${name} expired on ${day}`,
            `ippool token revoke ${shellWord(name)}, if it is no longer needed`,
          )
        : warning(ABOUT, `${name} expires on ${day}`, remedy);
    return replacement ? { ...finding, ...replacement } : doctorOnly('advice', finding);
  });
}

function expiryOf({ expires_at }: Token): number {
  return expires_at === null ? Infinity : Date.parse(expires_at);
}

function lifeOf(token: Token): number {
  return expiryOf(token) - Date.parse(token.created_at);
}

/** A token with a short life must not raise an alarm from its first day. */
function isInLastTenth(token: Token, now: number): boolean {
  return expiryOf(token) - now < lifeOf(token) / 10;
}

/** A host's token has the host's name, so it has no successor while it exists. A backup token may have one under another name. */
function isVital(token: Token, all: readonly Token[]): boolean {
  if (token.role !== 'backup') return token.own;
  return !all.some((other) => other.role === 'backup' && expiryOf(other) > expiryOf(token));
}

/** Advises a new token with the same limits and life, because a rotation keeps the expiry. @param existing the IDs of all networks */
function replacementOf(token: Token, existing: ReadonlySet<string>): WithRemedy {
  const revoke = `ippool token revoke ${shellWord(token.name)}`;
  const networks = token.networks?.filter((id) => existing.has(id));
  if (networks?.length === 0) return { remedy: 'revoke it, because its networks no longer exist', command: revoke };

  const { role, own, tenant, addresses, prefixes, requests } = token;
  const expires = `${Math.max(1, Math.round(lifeOf(token) / DAY_MS))}d`;
  const values = { network: networks?.join(',') ?? null, tenant, quota: addresses, prefixes, requests, expires };
  const flags = Object.entries(values).flatMap(([flag, value]) =>
    value === null ? [] : `--${flag} ${shellWord(String(value))}`,
  );
  const create = `ippool token create ${shellWord(token.name)} --role ${role}${own ? ' --own' : ''}`;
  return {
    remedy:
      'if it is unused, only revoke it. Otherwise replace it, and put the new secret wherever the old one is used',
    command: `${revoke} && ${create} ${flags.join(' ')}`,
  };
}
