import type { IncomingMessage } from 'node:http';
import type { Context } from 'koa';
import { joinSecretError } from '../../core/access/decide-join.ts';
import type { JoinState } from '../../core/access/events.ts';
import { isPermitted } from '../../core/access/permissions.ts';
import type { Token, TokenTable } from '../../core/access/token-table.ts';
import type { Role } from '../../core/access/roles.ts';
import { type OperationId, OPERATIONS_BY_ID } from '../../api/endpoints.ts';
import { isPartOfJoining } from '../../api/joining/join-rights.ts';
import { PoolError } from '../../base/errors.ts';
import type { Authenticator } from '../oidc/authenticator.ts';
import type { Scope } from '../../core/engine/scope/scope.ts';
import { secretDigestOf } from '../../base/process/secret.ts';
import { sessionOf } from './session.ts';

/**
 * Identifies the caller of a request, and refuses an operation that the caller may not use.
 *
 * @throws PoolError `unauthorized`, `forbidden`, `invalid_request`
 */
export type Identify = (request: IncomingMessage, requestId: string, operation: OperationId) => Scope | Promise<Scope>;

/** Returns the scope that the router stored when it identified the caller. */
export function scopeOf(ctx: Context): Scope {
  return ctx.state.scope as Scope;
}

/**
 * Returns a scope that lets a read-only request stop its work when the client disconnects.
 *
 * @param isRead defaults to true for GET and HEAD
 */
export function untilAbandoned(
  { method, res }: Context,
  scope: Scope,
  isRead = method === 'GET' || method === 'HEAD',
): Scope {
  return isRead ? { ...scope, isAbandoned: () => res.destroyed } : scope;
}

/** Whether the caller may call an operation. A response checks this before it includes data that belongs to another operation. */
export function canCall({ role, isApprover, host, join }: Scope, operation: OperationId): boolean {
  if (join) return isPartOfJoining(join, operation);
  return role === undefined || isPermitted({ role, isApprover, host }, OPERATIONS_BY_ID[operation]);
}

const ACTOR = /^[\x21-\x7e](?:[\x20-\x7e]{0,126}[\x21-\x7e])?$/;
/** NetBox's clients send `Token`. */
const AUTHORIZATION = /^(?:Bearer|Token) +(\S+)$/i;

/** Returns the secret in the `Authorization` header, or undefined if the request has none. */
export function bearerOf({ headers }: IncomingMessage): string | undefined {
  return AUTHORIZATION.exec(headers.authorization ?? '')?.[1];
}

/** Trusts the actor that the client names, and lets every caller do everything. */
export const anonymous = ({ headers }: IncomingMessage, requestId: string): Scope => {
  const actor = headers['x-actor'];
  if (actor === undefined) return { actor: 'anonymous', requestId };
  if (typeof actor === 'string' && ACTOR.test(actor)) return { actor, requestId };
  throw new PoolError('invalid_request', 'X-Actor is invalid: it must be 1 to 128 printable ASCII characters', {
    field: 'X-Actor',
  });
};

/** Identifies users who have signed in with the OIDC provider. */
export type SignedIn = Pick<Authenticator, 'byAccessToken' | 'bySession'>;

export interface TokenOptions {
  readonly tokens: Pick<TokenTable, 'isEmpty' | 'find' | 'fateOf'>;
  /** Returns the time in milliseconds since 1970. */
  readonly now: () => number;
  readonly authenticator?: SignedIn | undefined;
  /** If set, the node catches up with the cluster before it judges a token that {@link mayBeOutdated}. */
  readonly store?: { barrier(): Promise<void> } | undefined;
  /** Whether new VMs wait because data was lost. */
  readonly isRecovering?: () => boolean;
  /** Identifies callers while no authentication is required. By default, every caller is {@link anonymous}. */
  readonly withoutTokens?: Identify;
}

/** Names `--own` if the same role would be enough with it, or without it. */
function notPermittedError(
  caller: Omit<Scope, 'requestId'> & { readonly role: Role },
  operation: OperationId,
): PoolError {
  const { actor, role, host, networks, tenant } = caller;
  const limits = (networks ?? tenant) === undefined ? '' : ', with the same --network or --tenant';
  const hasOwn = host !== undefined;
  let text = `The role ${role} of ${actor} does not permit ${operation}`;
  if (isPermitted({ ...caller, host: hasOwn ? undefined : actor }, OPERATIONS_BY_ID[operation])) {
    text += hasOwn
      ? ' with --own: use a token that was created without --own'
      : ` without --own: use a token from ippool token create HOST --role ${role} --own${limits}`;
  }
  return new PoolError('forbidden', text, { role });
}

/** Requires authentication if any token exists or OIDC is configured. */
export function byToken(options: TokenOptions): Identify {
  const { tokens, now, authenticator, store, isRecovering, withoutTokens = anonymous } = options;

  const beforeFirstToken: Identify = (request, requestId, operation) => {
    try {
      return withoutTokens(request, requestId, operation);
    } catch (error) {
      if (!store || bearerOf(request) === undefined) throw error;
      // Another node may just have created the first token.
      return store.barrier().then(() => (tokens.isEmpty ? withoutTokens : identify)(request, requestId, operation));
    }
  };

  const identify: Identify = (request, requestId, operation) => {
    if (tokens.isEmpty && !authenticator) return beforeFirstToken(request, requestId, operation);

    const sent = bearerOf(request);
    const permitted = (caller: Omit<Scope, 'requestId'> & { readonly role: Role }): Scope => {
      const { actor, person, behind, role, isApprover, networks, tenant, host } = caller;
      if (isPermitted(caller, OPERATIONS_BY_ID[operation])) {
        return { actor, requestId, person, behind, role, isApprover, networks, tenant, host };
      }
      throw notPermittedError(caller, operation);
    };

    const secret = sent ?? sessionOf(request);
    // A secret with a dot is a JWT, because our own tokens have no dots.
    if (secret?.includes('.') && authenticator) {
      return (sent === undefined ? authenticator.bySession(secret) : authenticator.byAccessToken(secret)).then(
        permitted,
      );
    }
    if (secret === undefined) throw unauthorized('missing', 'The request has no token');

    const digest = secretDigestOf(secret);
    const ofToken = (token: Token | undefined) => {
      if (!token && operation === 'POST /api/v1/hosts/{host}/join') throw joinSecretError(tokens.fateOf(digest));
      if (!token && operation === 'POST /api/v1/cluster/invitations/{name}/claim') {
        throw joinSecretError(tokens.fateOf(digest), 'node');
      }
      if (!token) throw unauthorized('invalid', 'The token is unknown, expired, or revoked', isRecovering?.());

      const { name: actor, role, networks, tenant, own, people: behind, join } = token;
      if (join) {
        requireJoining(join, request, operation);
        return { actor, requestId, behind, role, networks, tenant, join: { ...join, token: token.id } };
      }
      return permitted({ actor, behind, role, networks, tenant, host: own ? actor : undefined });
    };

    const token = tokens.find(digest, now());
    if (!store || !mayBeOutdated(token)) return ofToken(token);
    return store.barrier().then(() => ofToken(tokens.find(digest, now())));
  };
  return identify;
}

/**
 * Whether another node's recent change could matter. It may have created an unknown token. It may also have replaced or revoked a host's
 * join secret, and setup learns how far it got from which secret is accepted. A node's join secret has no such stages.
 */
function mayBeOutdated(token: Token | undefined): boolean {
  return !token || (token.join !== undefined && !token.join.node);
}

/** Refuses requests that are not part of joining. The APIs of other products reuse our operation IDs, so the path must match too. */
function requireJoining(join: JoinState, { url = '' }: IncomingMessage, operation: OperationId): void {
  const [, start = ''] = operation.split(/[ {]/);
  if (isPartOfJoining(join, operation) && url.startsWith(start)) return;
  const command = join.node ? 'ippool setup server' : 'ippool setup';
  const text = `A join secret does not permit this request: use it with ${command} --join on ${join.host}`;
  throw new PoolError('forbidden', text, { host: join.host });
}

function unauthorized(reason: 'missing' | 'invalid', problem: string, mayBeLost = false): PoolError {
  const remedy = mayBeLost
    ? 'if it was lost with the data, create it again with ippool token create NAME --role ROLE --from-file FILE'
    : 'send Authorization: Bearer, or set --token or IPPOOL_TOKEN';
  return new PoolError('unauthorized', `${problem}: ${remedy}`, { reason });
}
