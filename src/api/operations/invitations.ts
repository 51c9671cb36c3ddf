import { ClaimedInvitation, InvitationClaim, InvitationRequest, NewInvitation } from '../schemas/invitations.ts';
import { ACTOR, CHANGE, type Operations } from './operation.ts';
import { FLAG, path, query, TEXT } from './parameter.ts';

/** How a machine becomes a node. {@link ../joining/join-rights.ts} lists what the invitation itself may call. */
export const INVITATION_OPERATIONS = {
  '/api/v1/cluster/invitations': {
    post: {
      summary: "For cluster invite: let one machine become a node within an hour; the request needs the CA's signature",
      permission: 'admin',
      rateClass: 'network',
      parameters: [ACTOR],
      body: InvitationRequest,
      responses: { 201: NewInvitation },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
  '/api/v1/cluster/invitations/{name}/claim': {
    post: {
      summary: "For setup: exchange the caller's invitation for an admin token and the encrypted key of the CA",
      permission: 'admin',
      rateClass: 'network',
      parameters: [
        path('name', 'the name of the invited node', TEXT),
        query('dry_run', 'check the request without changing anything, and respond with 204', FLAG),
        ACTOR,
      ],
      body: InvitationClaim,
      responses: { 200: ClaimedInvitation, 204: null },
      errors: [400, 404, 409, 413, 415, ...CHANGE],
    },
  },
} as const satisfies Operations;
