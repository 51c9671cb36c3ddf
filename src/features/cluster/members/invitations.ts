import { resolveToken } from '../../../core/access/decide.ts';
import { decideAcceptInvitation, decideInvite, invitationName } from '../../../core/access/decide-invitation.ts';
import type { AccessOrigin } from '../../../core/access/events.ts';
import type { Token, TokenTable } from '../../../core/access/token-table.ts';
import { PoolError } from '../../../base/errors.ts';
import { newId } from '../../../core/engine/id.ts';
import { peopleOf, type Scope } from '../../../core/engine/scope/scope.ts';
import type { SerialChanges } from '../../../core/engine/commit/serial-changes.ts';
import type { Cluster, ProbedMember } from './cluster.ts';

interface SealedKey {
  readonly sealed_key: string;
  readonly signature: string;
}

/** Keeps the encrypted copies of the CA's key on this node, outside the store, by the ID of the invitation's token. */
interface KeyFiles {
  /** Whether the encrypted key was sealed for this node by a caller that holds the CA's key. */
  isAuthentic(node: string, key: SealedKey): Promise<boolean>;
  ids(): Promise<string[]>;
  save(id: string, sealedKey: string): Promise<void>;
  read(id: string): Promise<string | undefined>;
  remove(id: string): Promise<void>;
}

interface InvitationsOptions {
  readonly cluster: Pick<Cluster, 'status'>;
  readonly tokens: TokenTable;
  readonly changes: SerialChanges;
  readonly files: KeyFiles;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Uniform in [0, 1). */
  readonly random: () => number;
}

/** The use cases with which a machine becomes a node; see core/access/decide-invitation.ts. */
export class Invitations {
  readonly #options: InvitationsOptions;
  /** The invitations whose file is written, but whose token is not yet committed. */
  readonly #pending = new Set<string>();

  constructor(options: InvitationsOptions) {
    this.#options = options;
  }

  /**
   * @returns the invitation's token, and the address of this node's member
   * @throws PoolError `forbidden`, `node_exists`, `quorum_at_risk`, `last_admin`
   */
  async add(scope: Scope, node: string, key: SealedKey, digest: string): Promise<{ token: Token; address: string }> {
    const { cluster, tokens, changes, files, random } = this.#options;
    const { members, own } = await cluster.status(scope);
    if (!(await files.isAuthentic(node, key))) {
      throw new PoolError(
        'forbidden',
        "The invitation is not signed with the CA's key: run ippool cluster invite as root on a node",
        { field: 'signature' },
      );
    }
    requirePlaceFor(node, members);

    const id = newId('token', random);
    this.#pending.add(id);
    try {
      await files.save(id, key.sealed_key);
      await changes.run(scope, (origin) => decideInvite(tokens, id, node, { digest, people: peopleOf(scope) }, origin));
    } finally {
      this.#pending.delete(id);
    }
    return { token: resolveToken(tokens, invitationName(node)), address: own?.address ?? '' };
  }

  /**
   * Uses up the caller's invitation, and creates the node's admin token.
   *
   * @returns the encrypted key of the CA; undefined for a dry run, which changes nothing
   * @throws PoolError `forbidden`, `unauthorized`, `token_exists`, `conflict`
   */
  async claim(scope: Scope, node: string, digest: string, isDryRun: boolean): Promise<string | undefined> {
    const { tokens, changes, files, random } = this.#options;
    const { join } = scope;
    if (join?.host !== node) {
      throw new PoolError('forbidden', `Only the secret from ippool cluster invite ${node} permits this request`);
    }
    const sealedKey = await files.read(join.token);
    const decide = (origin: AccessOrigin) => {
      const events = decideAcceptInvitation(tokens, newId('token', random), join.token, digest, origin);
      if (sealedKey === undefined) {
        throw new PoolError('conflict', 'Another node has made this invitation: send the request to that node');
      }
      return isDryRun ? [] : events;
    };
    await changes.run(scope, decide);
    if (isDryRun) return undefined;
    await files.remove(join.token);
    return sealedKey;
  }

  /** Deletes the keys of invitations that have expired or been revoked. */
  async sweep(): Promise<void> {
    const { tokens, files, now } = this.#options;
    for (const id of await files.ids()) {
      if (!this.#pending.has(id) && (tokens.byId(id)?.expires_at ?? 0) <= now()) await files.remove(id);
    }
  }
}

/**
 * Refuses a join if the node's name is taken, or if a member is down, because etcd adds no member then. A learner with the same name is
 * ignored: it is left over from a failed join, and setup replaces it.
 */
function requirePlaceFor(node: string, members: readonly ProbedMember[]): void {
  const others = members.filter((member) => member.node !== node || !member.isLearner);
  const remedy = (name: string) => `If it is gone for good, first run: ippool cluster remove-node ${name}`;
  if (others.some((member) => member.node === node)) {
    throw new PoolError('node_exists', `${node} is already a node. ${remedy(node)}`, { node_id: node });
  }
  const down = others.find(({ responds }) => !responds)?.node;
  if (down === undefined) return;
  const text = `No node can join while node ${down} does not respond. Start it. ${remedy(down)}`;
  throw new PoolError('quorum_at_risk', text, { down: [down] });
}
