import type { INVITATION_OPERATIONS } from '../../../api/operations/invitations.ts';
import type { ClaimedInvitation, NewInvitation } from '../../../api/schemas/invitations.ts';
import { PoolError } from '../../../base/errors.ts';
import type { Invitations } from '../../../features/cluster/members/invitations.ts';
import { scopeOf } from '../access.ts';
import type { Handlers } from '../endpoints.ts';
import { type Directions, directUrls } from '../join-directions.ts';
import { respondEmpty, respondJson } from '../respond.ts';
import { newSecret, secretDigestOf } from '../../../base/process/secret.ts';

/** The handlers with which a machine becomes a node. @param invitations undefined unless this node has its own etcd member and CA */
export function invitationHandlers(
  invitations: Invitations | undefined,
  directions: Directions,
): Handlers<typeof INVITATION_OPERATIONS> {
  const required = () => {
    if (invitations) return invitations;
    const text = 'Only a node from ippool setup server --cluster has invitations: see docs/operate/etcd.md';
    throw new PoolError('conflict', text);
  };
  return {
    'POST /api/v1/cluster/invitations': async (ctx, { body: { name, ...key } }) => {
      const secret = newSecret();
      const { token, address } = await required().add(scopeOf(ctx), name, key, secretDigestOf(secret));
      respondJson(ctx, 201, {
        name,
        secret,
        token: token.name,
        expires_at: new Date(token.expires_at ?? 0).toISOString(),
        urls: directUrls(ctx, directions, address),
      } satisfies NewInvitation);
    },

    'POST /api/v1/cluster/invitations/{name}/claim': async (ctx, { params, query, body }) => {
      const sealed_key = await required().claim(
        scopeOf(ctx),
        params.name,
        secretDigestOf(body.secret),
        query.dry_run === true,
      );
      if (sealed_key === undefined) respondEmpty(ctx);
      else respondJson(ctx, 200, { sealed_key } satisfies ClaimedInvitation);
    },
  };
}
